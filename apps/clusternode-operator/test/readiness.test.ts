import { expect } from "chai";
import { planReadiness } from "../src/plan/readiness.ts";
import { kubernetesNode } from "./fixtures.ts";

const connected = { type: "MeshConnected", status: "True" } as const;
const kubelet = { type: "KubernetesReady", status: "True" } as const;
const left = { type: "Member", status: "False", reason: "Left", message: "it left" } as const;

describe("planReadiness", () => {
  const table = [
    {
      name: "healthy",
      heartbeat: "fresh",
      conditions: [connected, kubelet],
      status: "True",
      reason: "NodeReady",
    },
    {
      name: "expired heartbeat",
      heartbeat: "expired",
      conditions: [connected, kubelet],
      status: "Unknown",
      reason: "HeartbeatExpired",
    },
    {
      name: "never reported",
      heartbeat: "never",
      conditions: [],
      status: "Unknown",
      reason: "NeverReported",
    },
    {
      name: "kubelet down",
      heartbeat: "fresh",
      conditions: [
        connected,
        { type: "KubernetesReady", status: "False", reason: "KubeletDown", message: "x" },
      ],
      status: "False",
      reason: "KubeletDown",
    },
    {
      name: "mesh unreported",
      heartbeat: "fresh",
      conditions: [kubelet],
      status: "False",
      reason: "MeshConnectedMissing",
    },
    {
      name: "left, with an expired heartbeat",
      heartbeat: "expired",
      conditions: [connected, kubelet, left],
      status: "False",
      reason: "Left",
    },
    {
      name: "removed but still running",
      heartbeat: "fresh",
      conditions: [connected, kubelet, { ...left, reason: "Removed" }],
      status: "False",
      reason: "Removed",
    },
    {
      name: "rejoined",
      heartbeat: "fresh",
      conditions: [connected, kubelet, { type: "Member", status: "True" }],
      status: "True",
      reason: "NodeReady",
    },
  ] as const;
  for (const row of table) {
    it(`${row.name}: ${row.status} ${row.reason}`, () => {
      expect(planReadiness({ ...row, node: kubernetesNode() })).to.include({
        status: row.status,
        reason: row.reason,
      });
    });
  }
});

describe("planReadiness and the Kubernetes Node", () => {
  const nodeWith = (status: string, bootID = "boot-1") => {
    const nodeInfo = { kubeletVersion: "v1", bootID };
    const ready = { type: "Ready", status, message: "container runtime is down" };
    return kubernetesNode({ status: { nodeInfo, conditions: [ready] } });
  };
  const healthy = { heartbeat: "fresh", conditions: [connected, kubelet], bootId: "boot-1" } as const;
  const table = [
    ["Ready", nodeWith("True"), "True", "NodeReady"],
    ["missing", undefined, "False", "KubernetesNodeMissing"],
    ["not Ready", nodeWith("False"), "False", "KubernetesNodeNotReady"],
    ["in an unknown state", nodeWith("Unknown"), "False", "KubernetesNodeNotReady"],
    ["without a status", kubernetesNode({ status: {} }), "False", "KubernetesNodeNotReady"],
    ["Ready from before the reboot", nodeWith("True", "boot-0"), "False", "KubernetesNodeStale"],
  ] as const;
  for (const [name, node, status, reason] of table) {
    it(`a Node that is ${name}: ${status} ${reason}`, () => {
      expect(planReadiness({ ...healthy, node })).to.include({ status, reason });
    });
  }

  it("quotes the kubelet", () => {
    expect(planReadiness({ ...healthy, node: nodeWith("False") }).message).to.include(
      "container runtime is down",
    );
  });

  it("accepts an older node-agent, which reports no boot ID", () => {
    expect(planReadiness({ ...healthy, bootId: undefined, node: nodeWith("True") }).status).to.equal("True");
  });

  it("reports every other problem first", () => {
    const missing = { ...healthy, node: undefined };
    expect(planReadiness({ ...missing, heartbeat: "expired" }).reason).to.equal("HeartbeatExpired");
    expect(planReadiness({ ...missing, conditions: [kubelet] }).reason).to.equal("MeshConnectedMissing");
  });
});
