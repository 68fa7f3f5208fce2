import type { NodeId } from "@cluster-os/identity";
import { expect } from "chai";
import { controlPlaneStatus } from "../../src/local-api/reports.ts";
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
