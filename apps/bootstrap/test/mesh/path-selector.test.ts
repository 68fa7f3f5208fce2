import { agreementKeyFromPrivate } from "@cluster-os/identity";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { announceLinks, pathsTo } from "../../src/mesh/path-choice.ts";
import { PathSelector } from "../../src/mesh/path-selector.ts";

const wifi = { name: "wlan0", isWireless: true, cidrs: ["fe80::a2/64"] };
const wired = { name: "eth0", isWireless: false, cidrs: ["fe80::a1/64"] };
const { publicKey } = agreementKeyFromPrivate(new Uint8Array(32).fill(9));

describe("the paths to a peer", () => {
  it("are ordered by the WiFi hops of both ends", () => {
    const links = { wired: ["fe80::b1"], wireless: ["fe80::b2"] };
    expect(pathsTo([wifi, wired], { links, port: 1 }, [])).to.deep.equal([
      { endpoint: "[fe80::b1%eth0]:1", cost: 0 },
      { endpoint: "[fe80::b1%wlan0]:1", cost: 1 },
      { endpoint: "[fe80::b2%eth0]:1", cost: 1 },
      { endpoint: "[fe80::b2%wlan0]:1", cost: 2 },
    ]);
  });

  it("use IPv4 only within a local subnet, and nothing that is not an address", () => {
    const own = [{ ...wired, cidrs: ["192.0.2.1/24", "fe80::a1/64"] }];
    const links = { wired: ["198.51.100.2", "-f", "fe80::1 -f", "192.0.2.2"], wireless: ["192.0.2.3"] };
    expect(pathsTo(own, { links, port: 1 }, [])).to.deep.equal([
      { endpoint: "192.0.2.2:1", cost: 0 },
      { endpoint: "192.0.2.3:1", cost: 1 },
    ]);
  });

  it("are announced only by a node with WiFi", () => {
    expect(announceLinks([wired])).to.equal(undefined);
    expect(announceLinks([wired, wifi])).to.deep.equal({ wired: ["fe80::a1"], wireless: ["fe80::a2"] });
  });
});

/** A node with Ethernet and WiFi, and one peer that announces nothing. */
class Fixture {
  now = 0;
  links = [wifi, wired];
  working = ["wlan0", "eth0"];
  endpoint = "[fe80::b%wlan0]:1";
  counters = { rxBytes: 0, txBytes: 0 };
  moves = 0;
  pings = 0;
  readonly selector = new PathSelector({
    device: {
      get: () =>
        Promise.resolve({
          name: "cos0",
          listenPort: 1,
          peers: [{ publicKey, allowedIps: [], endpoint: this.endpoint, ...this.counters }],
        }),
      configure: (_, { peers: [change] }) => {
        if (change?.kind === "set-peer") this.endpoint = change.endpoint!;
        this.moves += 1;
        return Promise.resolve();
      },
    },
    interfaceName: "cos0",
    links: () => this.links,
    peers: () => [
      { name: "b", wireguardKey: publicKey, meshAddress: "", port: 1, endpoint: undefined, links: undefined },
    ],
    ping: (args) => {
      this.pings += 1;
      return Promise.resolve(this.#works(args.at(-1)!));
    },
    nudge: () => Promise.resolve(),
    clock: { now: () => this.now },
    logger: silentLogger,
  });

  /** Runs reconcile passes with traffic in both directions, and returns the link in use. */
  async run(passes: number, before = (_pass: number): unknown => undefined) {
    for (let pass = 0; pass < passes; pass += 1) {
      before(pass);
      this.now += 2_000;
      this.counters.txBytes += 1;
      if (this.#works(this.endpoint)) this.counters.rxBytes += 1;
      await this.selector.round(new AbortController().signal);
    }
    return /%(\w+)/.exec(this.endpoint)?.[1];
  }

  #works(address: string): boolean {
    return this.working.some((name) => address.includes(name));
  }
}

describe("the choice of a path", () => {
  it("moves to a wired link that responds three times, and then stops probing", async () => {
    const fixture = new Fixture();
    expect(await fixture.run(2)).to.equal("wlan0");
    expect(await fixture.run(1)).to.equal("eth0");
    const { pings } = fixture;
    await fixture.run(100);
    expect([fixture.moves, fixture.pings]).to.deep.equal([1, pings]);
  });

  it("does not use a flapping link", async () => {
    const fixture = new Fixture();
    await fixture.run(100, (pass) => (fixture.links = pass % 3 === 0 ? [wifi] : [wifi, wired]));
    expect(fixture.moves).to.equal(0);
  });

  it("leaves a wired link whose switch fails, probes it seldom, and returns", async () => {
    const fixture = new Fixture();
    await fixture.run(3);
    fixture.working = ["wlan0"];
    expect(await fixture.run(1)).to.equal("wlan0");
    await fixture.run(150);
    expect(fixture.pings).to.be.below(20);
    fixture.working = ["wlan0", "eth0"];
    expect(await fixture.run(35)).to.equal("eth0");
  });

  it("slows down if the peer keeps undoing the move", async () => {
    const fixture = new Fixture();
    await fixture.run(150, () => (fixture.endpoint = "[fe80::b%wlan0]:1"));
    expect(fixture.moves).to.be.within(10, 15);
  });

  it("does nothing without WiFi", async () => {
    const fixture = new Fixture();
    fixture.links = [wired];
    fixture.working = [];
    await fixture.run(10);
    expect([fixture.moves, fixture.pings]).to.deep.equal([0, 0]);
  });
});
