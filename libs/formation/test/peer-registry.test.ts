import { expect } from "chai";
import { generateIdentity, type NodeId } from "@cluster-os/identity";
import type { Member } from "@cluster-os/membership";
import { seededRng } from "@cluster-os/std";
import { PeerRegistry } from "../src/discovery/peer-registry.ts";
import { decodeNodeState, NodeStore } from "../src/state.ts";

const rng = seededRng(1);
const members = Array.from({ length: 300 }, (_, at) =>
  memberAt(generateIdentity(rng).nodeId, `10.0.0.1:${at}`),
);

function memberAt(nodeId: NodeId, address: string): Member {
  return { nodeId, address, name: "n", status: "alive", incarnation: 1, description: undefined };
}

/** Returns the peers that a node stores after it has seen all members in the same order. */
function rememberedBy(self: NodeId, gone: ReadonlySet<NodeId> = new Set()): readonly NodeId[] {
  const store = new NodeStore(decodeNodeState(undefined));
  const isAdmitted = (nodeId: NodeId): boolean => !gone.has(nodeId);
  const registry = new PeerRegistry({ self, store, lazyPersistMs: 0, isAdmitted });
  for (const member of members) if (member.nodeId !== self) registry.remember(member, 0);
  return store.state.peers.map(([nodeId]) => nodeId);
}

describe("the stored peers", () => {
  it("connect all remaining members even if the last hundred to join are gone", () => {
    const left = new Set(members.slice(0, 200).map(({ nodeId }) => nodeId));
    const reached = new Set([members[0]!.nodeId]);
    for (const nodeId of reached)
      for (const other of rememberedBy(nodeId)) if (left.has(other)) reached.add(other);
    expect(reached.size).to.equal(200);
  });

  it("are limited in number, each with its last address", () => {
    const [self, other] = members as [Member, Member];
    const store = new NodeStore(decodeNodeState(undefined));
    const registry = new PeerRegistry({ self: self.nodeId, store, lazyPersistMs: 0, isAdmitted: () => true });
    for (const address of ["10.0.0.2:1", "10.0.0.3:1"]) registry.remember({ ...other, address }, 0);
    expect(store.state.peers).to.deep.equal([[other.nodeId, "10.0.0.3:1"]]);
    expect(rememberedBy(self.nodeId)).to.have.length(64);
  });

  it("drop removed members to make room", () => {
    const [self] = members as [Member];
    const gone = new Set(rememberedBy(self.nodeId).slice(0, 60));
    const kept = rememberedBy(self.nodeId, gone);
    expect(kept.filter((nodeId) => gone.has(nodeId)).length).to.be.at.most(1);
  });
});
