import { clusterNodeObject } from "@cluster-os/api";
import { expect } from "chai";
import { desiredDrains } from "../src/plan/drains.ts";
import { nodeInfoOf, type NodeInfo } from "../src/plan/node-info.ts";
import { planMpiNetwork } from "../src/plan/mpi-network.ts";
import { trimClusterNode } from "../src/trim.ts";
import { nodeInfo } from "./fixtures.ts";

const on = (name: string, addresses: readonly string[], change: Partial<NodeInfo> = {}) =>
  nodeInfo(
    name,
    { lanAddresses: addresses.map((address) => ({ address, subnet: address.replace(/\d+$/, "0/24") })) },
    change,
  );

describe("planMpiNetwork", () => {
  it("chooses the subnet that all nodes share", () => {
    const { subnet } = planMpiNetwork([on("n-a", ["10.0.1.1", "10.0.2.1"]), on("n-b", ["10.0.2.2"])]);
    expect(subnet).to.equal("10.0.2.0/24");
  });

  it("stays on the mesh while a node reports no address there, and names it", () => {
    const { subnet, message } = planMpiNetwork([on("n-a", ["10.0.1.1"]), nodeInfo("n-old")]);
    expect(subnet).to.equal(undefined);
    expect(message).to.include("10.0.1.0/24 is reported by n-old;");
  });

  it("neither admits nor waits for revoked and unresponsive nodes", () => {
    const nodes = [
      on("n-a", ["10.0.1.1"]),
      on("n-b", ["10.0.1.2"], { isGone: true }),
      on("n-c", ["10.0.3.3"], { isUnresponsive: true }),
    ];
    expect(planMpiNetwork(nodes)).to.deep.equal({ subnet: "10.0.1.0/24", addresses: ["10.0.1.1"] });
  });
});

describe("drains for health", () => {
  const reasons = (...nodes: NodeInfo[]) => desiredDrains(nodes, nodes, []).map(({ reason }) => reason);
  const unresponsive = nodeInfo("n-b", {}, { isUnresponsive: true });

  it("give the node's problem as the reason", () => {
    expect(reasons(nodeInfo("n-a", { healthProblem: "full" }))).to.deep.equal(["cluster-os: full"]);
  });

  it("include a node that catches up with spec.hosts, but none that applies a change or has failed to", () => {
    const drains = ["CatchingUp", "Applying", "Pending", "Failed"].map((reason) => {
      const condition = {
        type: "HostConfigured",
        status: "False",
        reason,
        message: "",
        lastTransitionTime: "",
      } as const;
      const node = trimClusterNode({ ...clusterNodeObject("n-a"), status: { conditions: [condition] } });
      return reasons(nodeInfoOf(node, false)).length;
    });
    expect(drains).to.deep.equal([1, 0, 0, 0]);
  });

  it("include an unresponsive node, unless all nodes are unresponsive", () => {
    expect(reasons(nodeInfo("n-a"), unresponsive)).to.deep.equal([
      "cluster-os: the node has stopped reporting",
    ]);
    expect(reasons(unresponsive)).to.deep.equal([]);
  });
});
