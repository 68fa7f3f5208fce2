import { expect } from "chai";
import { trimClusterNode, trimNode } from "../src/trim.ts";
import { planNode } from "../src/plan/plan-node.ts";
import { clusterNode, condition, kubernetesNode, NOW } from "./fixtures.ts";

describe("trimming cached objects", () => {
  const reported = clusterNode({
    spec: { labels: { rack: "7" } },
    conditions: [condition("MeshConnected"), condition("KubernetesReady", "False")],
    status: {
      roles: ["worker"],
      mesh: { interface: "cos0", peers: [{ node: "n-b", address: "10.86.0.2", connected: true }] },
      addresses: [{ type: "Mesh", address: "10.86.0.1" }],
    },
  });

  it("drops the hardware, addresses and peers of a ClusterNode", () => {
    expect(trimClusterNode(reported).status).to.have.all.keys("roles", "conditions");
  });

  it("leaves a ClusterNode without a status unchanged", () => {
    const { status: _, ...bare } = clusterNode();
    expect(trimClusterNode(bare)).to.deep.equal(bare);
  });

  it("reduces the status of a Node to its health", () => {
    const node = kubernetesNode({ spec: { unschedulable: true } });
    const ready = { type: "Ready", status: "False", message: "runtime is down" };
    const conditions = [
      { type: "DiskPressure", status: "False" },
      { ...ready, lastHeartbeatTime: NOW },
    ];
    const status = { images: [], nodeInfo: { bootID: "b1", kubeletVersion: "v1" }, conditions };
    expect(trimNode({ ...node, status })).to.deep.equal({
      ...node,
      status: { nodeInfo: { bootID: "b1" }, conditions: [ready] },
    });
  });

  for (const heartbeat of ["fresh", "expired", "never", "unjudged"] as const) {
    it(`does not change the plan, with heartbeat ${heartbeat}`, () => {
      const node = kubernetesNode();
      const trimmed = { clusterNode: trimClusterNode(reported), node: trimNode(node), heartbeat };
      expect(planNode(trimmed, NOW)).to.deep.equal(planNode({ clusterNode: reported, node, heartbeat }, NOW));
    });
  }
});
