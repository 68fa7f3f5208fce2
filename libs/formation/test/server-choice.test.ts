import { encodeCbor, openRecord } from "@cluster-os/identity";
import { expect } from "chai";
import { JoinKey } from "../src/admission/join-key.ts";
import { Beacon } from "../src/discovery/beacon.ts";
import { unframe } from "../src/records/frame.ts";
import { Lan } from "./support/protocols.ts";
import { JOIN_KEY, World } from "./support/world.ts";

/** Returns the positions of the servers among the initial members, the initializer first. */
function serversOf(limits: readonly string[][]) {
  const world = new World();
  const nodes = limits.map((serverLimits) => world.add({ expect: limits.length, serverLimits }));
  world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined));
  const { servers } = nodes[0]!.formation.ledger!.genesis.payload;
  return servers.map((server) => nodes.findIndex(({ nodeId }) => nodeId === server));
}

describe("the servers of a new cluster", () => {
  it("are the best initial members", () => {
    expect(serversOf([["low-memory"], ["slow-disk"], ["opted-out"], ["wifi"], []])).to.deep.equal([4, 3, 1]);
  });

  it("are fewer if too few initial members are eligible", () => {
    expect(serversOf([["insufficient-memory"], ["wifi"], []])).to.deep.equal([2]);
  });

  for (const limit of ["opted-out", "insufficient-memory"]) {
    it(`are waited for by a first node that is ${limit}`, () => {
      const world = new World();
      const first = world.add({ serverLimits: [limit] });
      world.run(150_000);
      expect(first.clusterId).to.equal(undefined);
      expect(first.formation.diagnostics(world.now)).to.deep.equal([
        { kind: "no-eligible-server", isOptedOut: limit === "opted-out" },
      ]);
      const second = world.add();
      world.runUntil(() => first.clusterId !== undefined && second.clusterId !== undefined);
      expect(first.formation.ledger!.servers).to.deep.equal([second.nodeId]);
      expect(first.formation.diagnostics(world.now)).to.deep.equal([]);
    });
  }

  it("are chosen from beacons whose MAC an older version can verify", () => {
    const node = new World().add({ serverLimits: ["wifi"] });
    const record = unframe(node.of("multicast")[0]!.bytes)!;
    const type = { name: "beacon", version: 1, payload: Beacon.omit({ serverLimits: true }) };
    const {
      payload: { mac, ...known },
      signer,
    } = openRecord(type, record);
    expect(new JoinKey(JOIN_KEY).isMac(mac, "beacon", signer, encodeCbor(known))).to.equal(true);
  });

  it("are replaced when unfit, which initial members announce after a restart too", () => {
    const lan = new Lan(1);
    const node = lan.add();
    lan.runUntil(() => node.protocol.genesis !== undefined);
    node.start(lan.now);
    lan.run(100);
    expect(node.protocol.members()[0]?.description?.replacesUnfitServers).to.equal(true);
  });
});
