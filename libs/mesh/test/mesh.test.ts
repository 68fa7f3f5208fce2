import { expect } from "chai";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";
import {
  chooseAddressPlan,
  meshAddress,
  desiredMesh,
  planDevice,
  planLink,
  type DeviceChange,
  type MeshMember,
  type DesiredMesh,
} from "../src/index.ts";
import { IpLink, LinkError, UserspaceWireGuard } from "../src/drivers/index.ts";
import { publicKeyOf, testKey } from "./keys.ts";
import { buildWireGuardGo, ip, Lan, SOCKET_DIRECTORY, reasonToSkip, type LanHost } from "./lan.ts";

const addressPlan = chooseAddressPlan([]);
const device = new UserspaceWireGuard({ socketFolder: SOCKET_DIRECTORY, publicKeyOf });
const PORT = 51820;

/** One node's part of the mesh, reconciled as bootstrap does it. */
class Node {
  readonly host: LanHost;
  readonly index: number;
  readonly link: IpLink;
  privateKey: Uint8Array;
  linkLocal: string;
  /** Announced, but not yet in use. */
  nextKey: Uint8Array | undefined;
  #previous: DesiredMesh | undefined;

  constructor(host: LanHost, index: number) {
    this.host = host;
    this.index = index;
    this.link = new IpLink({ namespace: host.namespace });
    this.privateKey = testKey(index);
    this.linkLocal = host.linkLocal;
  }

  get address(): string {
    return meshAddress(addressPlan, this.index);
  }

  /** The data that the node publishes through gossip. */
  get member(): MeshMember {
    const wireguardKey = publicKeyOf(this.privateKey);
    const nextKey = this.nextKey && publicKeyOf(this.nextKey);
    const endpoint = `[${this.linkLocal}%eth0]:${PORT}`;
    return { index: this.index, wireguardKey, ...(nextKey && { nextKey }), endpoint };
  }

  /** Reconciles the node's device and link with `members`. Returns the device change that was needed. */
  async converge(members: readonly MeshMember[]): Promise<DeviceChange | undefined> {
    const { privateKey, host, index } = this;
    const keys = { privateKey, publicKey: publicKeyOf(privateKey) };
    const desired = desiredMesh({
      addressPlan,
      selfIndex: index,
      peers: members,
      unheard: [],
      ...keys,
      listenPort: PORT,
    });
    const change = planDevice(await device.get(host.device), desired, Date.now(), this.#previous);
    if (change) await device.configure(host.device, change);
    this.#previous = desired;
    for (const action of await this.linkActions()) await this.link.act(host.device, action);
    return change;
  }

  async linkActions() {
    return planLink(await this.link.observe(this.host.device), {
      addressPlan,
      selfIndex: this.index,
      mtu: 1420,
    });
  }

  /** Pings `other` through the mesh until it replies. The routes choose the source address. */
  async reach(other: Node): Promise<void> {
    const ping = ["netns", "exec", this.host.namespace, "ping", "-c", "1", "-W", "1", other.address];
    const once = () => execa("ip", ping).then(() => true);
    await waitFor(once, { what: `a reply from ${other.address}`, timeoutMs: 15_000 });
  }

  async stateOf(other: Node) {
    const key = Buffer.from(other.member.wireguardKey);
    return (await device.get(this.host.device)).peers.find(({ publicKey }) => key.equals(publicKey));
  }
}

const reason = await reasonToSkip();
if (reason !== undefined) it(`a mesh of real interfaces is not tested here: ${reason}`);
else {
  describe("a mesh of real interfaces on a LAN with only link-local addresses", function () {
    this.timeout(60_000);
    let lan: Lan | undefined;
    let nodes: readonly Node[] = [];
    const members = () => nodes.map(({ member }) => member);
    const node = (index: number) => nodes[index - 1] as Node;

    before(async function () {
      this.timeout(300_000);
      lan = await Lan.open(3, await buildWireGuardGo());
      nodes = lan.machines.map((host, at) => new Node(host, at + 1));
    });
    after(() => lan?.[Symbol.asyncDispose]());

    it("connects all nodes", async () => {
      for (const one of nodes) await one.converge(members());
      for (const from of nodes) {
        for (const to of nodes.filter((other) => other !== from)) {
          await from.reach(to);
          expect((await from.stateOf(to))?.latestHandshakeMs).to.be.closeTo(Date.now(), 60_000);
        }
      }
    });

    it("then needs no change to the device or the link", async () => {
      for (const one of nodes) {
        expect(await one.converge(members())).to.equal(undefined);
        expect(await one.linkActions()).to.deep.equal([]);
      }
    });

    it("sends to peers, pods and services from the mesh address, without a default route", async () => {
      const { namespace, device: name } = node(1).host;
      for (const destination of [node(2).address, "10.112.2.9", "10.87.0.1"]) {
        const route = await ip("-n", namespace, "-json", "route", "get", destination);
        expect((JSON.parse(route) as object[])[0]).to.include({ dev: name, prefsrc: "10.86.0.1" });
      }
    });

    it("repairs the link: removes a foreign address and route, and restores what is missing", async () => {
      const { namespace, device: name } = node(1).host;
      await ip("-n", namespace, "address", "add", "192.0.2.1/32", "dev", name);
      await ip("-n", namespace, "route", "add", "198.51.100.0/24", "dev", name);
      await ip("-n", namespace, "route", "delete", "10.112.0.0/12", "dev", name);
      await ip("-n", namespace, "link", "set", name, "mtu", "1300");
      expect((await node(1).linkActions()).map(({ kind }) => kind)).to.deep.equal([
        "set-mtu",
        "remove-address",
        "set-route",
        "remove-route",
      ]);
      await node(1).converge(members());
      expect(await node(1).linkActions()).to.deep.equal([]);
    });

    it("follows a roaming node, and stale gossip does not revert its endpoint", async () => {
      const { namespace } = node(2).host;
      const newAddress = "fe80::5eed";
      await ip("-n", namespace, "address", "add", `${newAddress}/64`, "dev", "eth0", "nodad");
      await ip("-n", namespace, "address", "delete", `${node(2).linkLocal}/64`, "dev", "eth0");
      await node(2).reach(node(1));
      await waitFor(
        async () => (await node(1).stateOf(node(2)))?.endpoint === `[${newAddress}%eth0]:${PORT}`,
        {
          what: "the new address at the other end",
          timeoutMs: 15_000,
        },
      );
      expect(await node(1).converge(members())).to.equal(undefined);
      // Gossip has caught up. Each other node either has the new endpoint already or sets it at once.
      node(2).linkLocal = newAddress;
      expect(await node(1).converge(members())).to.equal(undefined);
      await node(3).converge(members());
      expect((await node(3).stateOf(node(2)))?.endpoint).to.equal(`[${newAddress}%eth0]:${PORT}`);
      await node(3).reach(node(2));
    });

    it("recovers after a NIC is cycled, when the mesh's own link-local route comes first", async () => {
      const { namespace } = node(2).host;
      for (const state of ["down", "up"]) await ip("-n", namespace, "link", "set", "eth0", state);
      await ip("-n", namespace, "address", "replace", `${node(2).linkLocal}/64`, "dev", "eth0", "nodad");
      await node(1).reach(node(2));
      await node(2).reach(node(3));
    });

    it("switches to a rotated key without affecting the third node", async () => {
      const before = await node(1).stateOf(node(3));
      const oldKey = node(2).member.wireguardKey;
      node(2).privateKey = testKey(20);
      const [change] = await Promise.all(nodes.map((one) => one.converge(members())));
      expect(change?.peers.map(({ kind, publicKey }) => [kind, publicKey])).to.deep.equal([
        ["remove-peer", oldKey],
        ["set-peer", node(2).member.wireguardKey],
      ]);
      await node(1).reach(node(2));
      // A peer that was removed and added again would count from zero.
      expect((await node(1).stateOf(node(3)))?.rxBytes).to.be.at.least(before?.rxBytes ?? 0);
      expect(before?.rxBytes).to.be.greaterThan(0);
    });

    it("switches to an announced key without a gap: the handshake completes before the allowed IPs move", async () => {
      const stateOf = async (key: Uint8Array) =>
        (await device.get(node(1).host.device)).peers.find(({ publicKey }) =>
          Buffer.from(key).equals(publicKey),
        );
      const next = testKey(21);
      node(2).nextKey = next;
      for (const one of nodes) await one.converge(members());
      const published = members();
      expect((await stateOf(publicKeyOf(next)))?.allowedIps).to.deep.equal([]);
      // The node uses the new key before its peers know that. Its first packet triggers the handshake.
      node(2).privateKey = next;
      node(2).nextKey = undefined;
      await node(2).converge(published.filter(({ index }) => index !== 2));
      const ping = ["netns", "exec", node(2).host.namespace, "ping", "-c", "1", "-W", "1", node(1).address];
      await execa("ip", ping, { reject: false });
      const handshakeMs = await waitFor(async () => (await stateOf(publicKeyOf(next)))?.latestHandshakeMs, {
        what: "a handshake under the announced key",
        timeoutMs: 15_000,
      });
      await node(1).converge(members());
      expect((await stateOf(publicKeyOf(next)))?.allowedIps).to.have.length(2);
      await node(1).reach(node(2));
      expect((await stateOf(publicKeyOf(next)))?.latestHandshakeMs, "the same session").to.equal(handshakeMs);
      await node(3).converge(members());
      await node(3).reach(node(2));
    });

    for (const command of [
      "link set DEVICE down",
      "link set DEVICE mtu 1000",
      "-4 address flush dev DEVICE",
      "-4 route flush dev DEVICE",
      "route replace 10.86.0.0/16 dev eth0",
      "address add 198.51.100.1/24 dev DEVICE",
    ]) {
      it(`is repaired by one reconcile pass after: ip ${command}`, async () => {
        const { namespace, device: name } = node(1).host;
        await ip("-n", namespace, ...command.replace("DEVICE", name).split(" "));
        expect(await node(1).linkActions()).to.not.be.empty;
        await node(1).converge(members());
        expect(await node(1).linkActions()).to.deep.equal([]);
        await node(1).reach(node(2));
      });
    }

    it("recovers after its interface was deleted", async () => {
      const { host } = node(1);
      await ip("-n", host.namespace, "link", "delete", host.device);
      // The daemon exits, which is what makes systemd restart it.
      const isGone = async () => !(await device.list()).includes(host.device) || undefined;
      await waitFor(isGone, { what: "the daemon's exit", timeoutMs: 60_000 });
      await lan?.startDaemon(host);
      await node(1).converge(members());
      await node(1).reach(node(2));
      await node(1).reach(node(3));
    });

    it("recovers after the daemon was killed", async () => {
      await lan?.stopDaemon(node(1).host.device);
      const failure = await node(1)
        .converge(members())
        .catch((error: unknown) => error);
      expect(String(failure)).to.include("there is no userspace WireGuard interface");
      await lan?.startDaemon(node(1).host);
      const change = await node(1).converge(members());
      expect(change?.peers).to.have.length(2);
      await node(1).reach(node(2));
      await node(1).reach(node(3));
      expect(await node(1).converge(members())).to.equal(undefined);
    });

    it("reports a missing interface with the error from `ip`", async () => {
      const failure = await node(1)
        .link.observe("none0")
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(LinkError);
      expect(String(failure)).to.include("none0").and.include("does not exist");
    });
  });
}
