import { buildWireGuardGo, Lan, reasonToSkip } from "@cluster-os/mesh/testing";
import { expect } from "chai";
import { MAX_ATTEMPTS } from "../../src/lan/table.ts";
import { Node, PORTS, type Call } from "./node.ts";

const BLOCKED: Call = { seconds: 0.5 };

describe("connections to a member's LAN address", function () {
  this.timeout(180_000);
  let lan: Lan | undefined;
  let a: Node;
  let b: Node;
  /** It has no translation, like a node of an older version. */
  let old: Node;

  const plainPackets = async () => (await a.plainPackets()) + (await b.plainPackets());
  /** Connects, checks that the server sees the client's LAN address, and returns the path that the packets took. */
  async function path(from: Node, to: Node, port: number, call?: Call): Promise<"mesh" | "LAN"> {
    const before = await plainPackets();
    expect(await from.call(to.address, port, call), `port ${port}`).to.equal(from.address);
    return (await plainPackets()) === before ? "mesh" : "LAN";
  }

  before(async function () {
    const reason = await reasonToSkip();
    if (reason !== undefined) {
      console.log(`      skipped: ${reason}`);
      return this.skip();
    }
    this.timeout(600_000);
    lan = await Lan.open(3, await buildWireGuardGo());
    const nodes = lan.machines.map((host, at) => new Node(host, at + 1));
    [a, b, old] = nodes as [Node, Node, Node];
    await Node.startAll(nodes);
    expect(await a.call("10.86.0.2", PORTS.wildcard)).to.equal("10.86.0.1");
  });

  beforeEach(() => Promise.all([a.translate([b]), b.translate([a])]));
  after(() => lan?.[Symbol.asyncDispose]());

  for (const [filter, mode] of Object.entries({ strict: 1, "loose, as in Debian": 2 })) {
    it(`use the mesh for users, whatever the server is bound to, if rp_filter is ${filter}`, async () => {
      for (const node of [a, b])
        for (const name of ["all", "eth0", node.host.device])
          await node.run(`sysctl -w net.ipv4.conf.${name}.rp_filter=${mode}`);
      for (const port of [PORTS.wildcard, PORTS.bound]) {
        expect(await path(a, b, port)).to.equal("mesh");
        expect(await path(b, a, port, { protocol: "udp" })).to.equal("mesh");
      }
    });
  }

  it("carry more than the mesh's MTU, and leave the LAN's path MTU alone", async () => {
    expect(await path(a, b, PORTS.bound, { bytes: 2_000_000 })).to.equal("mesh");
    for (const bytes of [1_450, 9_000])
      expect(await path(a, b, PORTS.bound, { protocol: "udp", bytes })).to.equal("mesh");
    expect(await a.run(`ip route get ${b.address}`)).to.not.contain("mtu");
    expect(await b.run(`ip route get ${a.address}`)).to.not.contain("mtu");
  });

  it("work from a socket that is bound to the LAN address or the mesh address", async () => {
    for (const source of [`${a.address}:0`, "10.86.0.1:0"])
      expect(await path(a, b, PORTS.bound, { source })).to.equal("mesh");
  });

  it("reach the hub, even before its node has accepted the client's address", async () => {
    expect(await path(a, b, PORTS.hub)).to.equal("mesh");
    await b.translate([]);
    expect(await a.call(b.address, PORTS.hub)).to.equal("10.112.1.0");
  });

  it("still pass the NAT rules of Services on both nodes", async () => {
    const service = (port: number) =>
      `-p tcp -d ${b.address} --dport ${port} -j DNAT --to 10.86.0.3:${PORTS.wildcard}`;
    await a.run(`iptables-nft -t nat -A OUTPUT ${service(8080)}`);
    await b.run(`iptables-nft -t nat -A PREROUTING ${service(30_080)}`);
    await b.run("sysctl -w net.ipv4.ip_forward=1");
    for (const node of [a, b])
      await node.run("iptables-nft -t nat -A POSTROUTING -d 10.86.0.3 -j MASQUERADE");
    expect(await a.call(b.address, 8080)).to.equal("10.86.0.1");
    expect(await a.call(b.address, 30_080)).to.equal("10.86.0.2");
  });

  it("stay on the LAN for daemons, SSH, open ports and Direct MPI", async () => {
    for (const uid of [0, 999, 61_184]) expect(await path(a, b, PORTS.hub, { uid })).to.equal("LAN");
    for (const port of [PORTS.ssh, PORTS.open, PORTS.mpi]) expect(await path(a, b, port)).to.equal("LAN");
    expect(await path(a, b, PORTS.hub, { source: `0.0.0.0:${PORTS.mpi + 1}` })).to.equal("LAN");
  });

  it("stay on the LAN to and from a node of an older version", async () => {
    for (const port of [PORTS.ssh, PORTS.hub, PORTS.mpi]) {
      expect(await path(a, old, port)).to.equal("LAN");
      expect(await path(old, a, port)).to.equal("LAN");
    }
  });

  it("are still dropped when they come from the LAN, also for an alias", async () => {
    await old.run(`ip route add 10.112.2.0/32 via ${b.address}`);
    for (const protocol of ["tcp", "udp"] as const) {
      expect(await a.call(b.address, PORTS.wildcard, { ...BLOCKED, protocol, uid: 0 })).to.equal(
        "unreachable",
      );
      for (const address of [b.address, "10.112.2.0"])
        expect(await old.call(address, PORTS.wildcard, { ...BLOCKED, protocol })).to.equal("unreachable");
    }
  });

  it("keep their rules when bootstrap restarts", async () => {
    const listing = () => a.run("nft --handle list table ip cluster_os_lan");
    const before = await listing();
    const restarted = new Node(a.host, a.index);
    expect([...(await restarted.table.peers())]).to.deep.equal([["10.112.2.0", b.address]]);
    await restarted.translate([b]);
    expect([restarted.table.address, await listing()]).to.deep.equal([a.address, before]);
  });

  it("leave the mesh and the firewall working if nft rejects the rules", async () => {
    const invalid = new Node(b.host, 256);
    for (let attempt = 1; attempt < MAX_ATTEMPTS; attempt += 1)
      expect(await a.translate([invalid]).catch(String)).to.contain("nft rejected the rules");
    await a.translate([invalid]);
    await a.translate([invalid]);
    expect(a.table.address).to.equal(undefined);
    expect(await path(a, b, PORTS.hub)).to.equal("LAN");
    expect(await a.call("10.86.0.2", PORTS.wildcard)).to.equal("10.86.0.1");
    expect(await old.call(a.address, PORTS.wildcard, BLOCKED)).to.equal("unreachable");
  });

  it("are not sent unencrypted while the mesh is down, when SSH still works", async () => {
    await a.run(`ip route add default via ${old.address}`);
    await lan?.stopDaemon(a.host.device);
    const before = await a.plainPackets();
    expect(await a.call(b.address, PORTS.bound, { ...BLOCKED, protocol: "udp" })).to.equal("unreachable");
    expect(await a.plainPackets()).to.equal(before);
    expect(await path(a, b, PORTS.ssh)).to.equal("LAN");
  });
});
