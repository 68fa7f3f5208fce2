import { expect } from "chai";
import { generateIdentity, type NodeId } from "@cluster-os/identity";
import type { Member } from "@cluster-os/membership";
import { seededRng } from "@cluster-os/std";
import { PeerBook } from "../src/discovery/peer-book.ts";
import { decodeNodeState, NodeStore } from "../src/state.ts";

const rng = seededRng(1);
const members = Array.from({ length: 300 }, (_, at) =>
  memberAt(generateIdentity(rng).nodeId, `10.0.0.1:${at}`),
);

function memberAt(nodeId: NodeId, address: string): Member {
  return { nodeId, address, name: "n", status: "alive", incarnation: 1, description: undefined };
}

/** Whom a member remembers that met all others in one order. */
function rememberedBy(self: NodeId, gone: ReadonlySet<NodeId> = new Set()): readonly NodeId[] {
  const store = new NodeStore(decodeNodeState(undefined));
  const isAdmitted = (nodeId: NodeId): boolean => !gone.has(nodeId);
  const book = new PeerBook({ self, store, lazyPersistMs: 0, isAdmitted });
  for (const member of members) if (member.nodeId !== self) book.remember(member, 0);
  return store.state.peers.map(([nodeId]) => nodeId);
}

describe("the members that a node remembers", () => {
  it("lead from one to all others, though the last hundred that came are gone", () => {
    const left = new Set(members.slice(0, 200).map(({ nodeId }) => nodeId));
    const reached = new Set([members[0]!.nodeId]);
    for (const nodeId of reached)
      for (const other of rememberedBy(nodeId)) if (left.has(other)) reached.add(other);
    expect(reached.size).to.equal(200);
  });

  it("are no more than a few, each at its last address", () => {
    const [self, other] = members as [Member, Member];
    const store = new NodeStore(decodeNodeState(undefined));
    const book = new PeerBook({ self: self.nodeId, store, lazyPersistMs: 0, isAdmitted: () => true });
    for (const address of ["10.0.0.2:1", "10.0.0.3:1"]) book.remember({ ...other, address }, 0);
    expect(store.state.peers).to.deep.equal([[other.nodeId, "10.0.0.3:1"]]);
    expect(rememberedBy(self.nodeId)).to.have.length(64);
  });

  it("are members still: whoever was taken out makes room", () => {
    const [self] = members as [Member];
    const gone = new Set(rememberedBy(self.nodeId).slice(0, 60));
    const kept = rememberedBy(self.nodeId, gone);
    expect(kept.filter((nodeId) => gone.has(nodeId)).length).to.be.at.most(1);
  });
});
