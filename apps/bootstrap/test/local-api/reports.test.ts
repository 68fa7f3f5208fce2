import { nodeName, type NodeId } from "@cluster-os/identity";
import { expect } from "chai";
import { controlPlaneStatus, memberList } from "../../src/local-api/reports.ts";
import type { PlacedMember, View } from "../../src/view.ts";

const [a, b, c] = ["a", "b", "c"] as unknown as [NodeId, NodeId, NodeId];

/** Returns a view of three healthy nodes, of which `servers` are elected. */
function viewOf(servers: readonly NodeId[]): Pick<View, "members" | "isServer"> {
  const members = [a, b, c].map((nodeId, at) => ({
    member: { nodeId, name: `n-${nodeId}`, status: "alive", description: { kubernetes: { state: "ready" } } },
    index: at + 1,
    meshAddress: `10.86.0.${at + 1}`,
  })) as unknown as readonly PlacedMember[];
  return { members: () => members, isServer: (nodeId) => servers.includes(nodeId) };
}

const voter = (name: string) => ({ id: name, name, address: "", isLearner: false, healthy: true });
const namesOf = ({ voters }: ReturnType<typeof controlPlaneStatus>) => voters.map(({ name }) => name);

describe("the member list after a restart of the whole cluster", () => {
  it("has the nodes that are still off, have left or were revoked", () => {
    const [on, off, left, revoked] = [..."1234"].map((digit) => `ed25519:${digit.repeat(64)}`) as [
      NodeId,
      NodeId,
      NodeId,
      NodeId,
    ];
    const view = {
      roster: () => [on, off, left].map((nodeId, at) => ({ nodeId, index: at + 1, hasLeft: false })),
      members: () => [{ member: { nodeId: on, status: "alive" } }] as unknown as readonly PlacedMember[],
      revoked: () => [revoked],
    };
    const list = memberList(view, { [nodeName(left)]: { hasLeft: true } });
    expect(list.map(({ node_id, status }) => [node_id, status])).to.deep.equal([
      [on, "healthy"],
      [off, "failed"],
      [left, "left"],
      [revoked, "removed"],
    ]);
  });
});

describe("the reported voters", () => {
  it("are etcd's members, even if the elected servers have changed", () => {
    const etcdMembers = ["n-a", "n-b", "n-c"].map(voter);
    expect(
      namesOf(controlPlaneStatus(viewOf([a, b]), { etcdMembers, leader: undefined }, undefined)),
    ).to.deep.equal(["n-a", "n-b", "n-c"]);
  });

  it("are the elected servers if etcd cannot be queried", () => {
    expect(namesOf(controlPlaneStatus(viewOf([a, b]), undefined, undefined))).to.deep.equal(["n-a", "n-b"]);
  });

  it("exclude a node that is not a cluster member", () => {
    const etcdMembers = ["n-a", "n-gone"].map(voter);
    expect(
      namesOf(controlPlaneStatus(viewOf([a]), { etcdMembers, leader: undefined }, undefined)),
    ).to.deep.equal(["n-a"]);
  });
});
