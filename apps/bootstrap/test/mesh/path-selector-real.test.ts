import { agreementKeyFromPrivate } from "@cluster-os/identity";
import { UserspaceWireGuard } from "@cluster-os/mesh/drivers";
import {
  buildWireGuardGo,
  ip,
  Lan,
  SOCKET_DIRECTORY,
  reasonToSkip,
  type LanHost,
} from "@cluster-os/mesh/testing";
import { silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { announceLinks } from "../../src/mesh/path-choice.ts";
import { PathSelector } from "../../src/mesh/path-selector.ts";

const device = new UserspaceWireGuard({
  socketFolder: SOCKET_DIRECTORY,
  publicKeyOf: (privateKey) => agreementKeyFromPrivate(privateKey).publicKey,
});
const PORT = 51820;

/** A node with `eth0` and `wlan0` on the same bridge, as behind a home router. */
class Node {
  readonly host: LanHost;
  readonly number: number;
  readonly key;
  readonly address: string;
  readonly selector: PathSelector;
  other!: Node;
  isPlugged = true;
  /** An older version announces no links and chooses no paths. */
  isOld = false;

  constructor(host: LanHost, number: number) {
    this.host = host;
    this.number = number;
    this.key = agreementKeyFromPrivate(new Uint8Array(32).fill(0x40 + number));
    this.address = `10.86.0.${number}`;
    this.selector = new PathSelector({
      device,
      interfaceName: host.device,
      links: () => this.links,
      peers: () => {
        const { key, address, links, isOld } = this.other;
        const peer = { name: "other", wireguardKey: key.publicKey, meshAddress: address, port: PORT };
        return [{ ...peer, endpoint: undefined, links: isOld ? undefined : announceLinks(links) }];
      },
      ping: (args) => this.ping(...args),
      nudge: async () => void (await this.reaches()),
      clock: systemClock,
      logger: silentLogger,
    });
  }

  get links() {
    const wifi = { name: "wlan0", isWireless: true, cidrs: [`fe80::${this.number}/64`] };
    const wired = { name: "eth0", isWireless: false, cidrs: [`${this.host.linkLocal}/64`] };
    return this.isPlugged ? [wifi, wired] : [wifi];
  }

  get #bridge(): string {
    return this.host.namespace.replace(/m\d+$/, "lan");
  }

  async start(): Promise<void> {
    const { namespace, device: name } = this.host;
    const run = (where: string, command: string) => ip("-n", where, ...command.split(" "));
    await run(
      this.#bridge,
      `link add w${this.number} master br0 up type veth peer name wlan0 netns ${namespace}`,
    );
    await run(namespace, "link set wlan0 addrgenmode none");
    await run(namespace, `address add fe80::${this.number}/64 dev wlan0 nodad`);
    await run(namespace, "link set wlan0 up");
    const endpoint = `[fe80::${this.other.number}%wlan0]:${PORT}`;
    const peer = { publicKey: this.other.key.publicKey, endpoint, allowedIps: [`${this.other.address}/32`] };
    await device.configure(name, {
      privateKey: this.key.privateKey,
      listenPort: PORT,
      peers: [{ kind: "set-peer", ...peer }],
    });
    await run(namespace, `address add ${this.address}/24 dev ${name}`);
    await run(namespace, `link set ${name} up`);
  }

  async plug(isPlugged: boolean): Promise<void> {
    await ip("-n", this.#bridge, "link", "set", `v${this.number}`, isPlugged ? "up" : "down");
    this.isPlugged = isPlugged;
  }

  async ping(...args: readonly string[]): Promise<boolean> {
    return !(await execa("ip", ["netns", "exec", this.host.namespace, "ping", ...args], { reject: false }))
      .failed;
  }

  reaches(): Promise<boolean> {
    return this.ping("-c", "1", "-W", "1", this.other.address);
  }

  /** The local link and the peer's link, such as "eth0 to wlan0". */
  async path(): Promise<string> {
    const endpoint = (await device.get(this.host.device)).peers[0]?.endpoint ?? "";
    const far = endpoint.includes(`${this.other.host.linkLocal}%`) ? "eth0" : "wlan0";
    return `${/%(\w+)/.exec(endpoint)?.[1]} to ${far}`;
  }
}

const skipReason = await reasonToSkip();
if (skipReason !== undefined) it(`paths over real interfaces are not tested here: ${skipReason}`);
else {
  describe("mesh traffic between two nodes with Ethernet and WiFi", function () {
    this.timeout(180_000);
    let lan: Lan | undefined;
    let a: Node;
    let b: Node;
    const traffic = new AbortController();
    let pings: Promise<unknown> | undefined;

    before(async function () {
      this.timeout(300_000);
      lan = await Lan.open(2, await buildWireGuardGo());
      [a, b] = lan.machines.map((host, at) => new Node(host, at + 1)) as [Node, Node];
      [a.other, b.other] = [b, a];
      await Promise.all([a.start(), b.start()]);
      await a.plug(false);
      await b.plug(false);
      // Steady traffic in both directions keeps WireGuard roaming.
      pings = Promise.all(
        [a, b].map(({ host, other }) =>
          execa(
            "ip",
            ["netns", "exec", host.namespace, "ping", "-q", "-i", "0.05", "-w", "900", other.address],
            {
              reject: false,
              cancelSignal: traffic.signal,
            },
          ),
        ),
      );
    });
    after(async () => {
      traffic.abort();
      await pings;
      await lan?.[Symbol.asyncDispose]();
    });

    async function settlesOn(near: string, far: string): Promise<void> {
      const wanted = [`${near} to ${far}`, `${far} to ${near}`];
      const round = async () => {
        await Promise.all(
          [a, b].filter(({ isOld }) => !isOld).map(({ selector }) => selector.round(traffic.signal)),
        );
        return [await a.path(), await b.path()];
      };
      let times = 0;
      const isSettled = async () => {
        times = String(await round()) === String(wanted) && (await a.reaches()) ? times + 1 : 0;
        return times >= 3;
      };
      await waitFor(isSettled, { what: `the path ${wanted[0]}`, timeoutMs: 150_000 });
      for (let more = 0; more < 4; more += 1) expect(await round()).to.deep.equal(wanted);
    }

    it("uses WiFi without Ethernet", () => settlesOn("wlan0", "wlan0"));

    it("moves to one node's wired link, and then to the other's", async () => {
      await a.plug(true);
      await settlesOn("eth0", "wlan0");
      await b.plug(true);
      await settlesOn("eth0", "eth0");
    });

    it("returns to WiFi at the end whose cable is pulled", async () => {
      await a.plug(false);
      await settlesOn("wlan0", "eth0");
    });

    it("moves in both directions when the other node runs an older version", async () => {
      b.isOld = true;
      await a.plug(true);
      await settlesOn("eth0", "eth0");
      await a.plug(false);
      await settlesOn("wlan0", "eth0");
    });
  });
}
