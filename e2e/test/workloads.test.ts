import { expect } from "chai";
import { describeUnavailable, type Workload } from "../support/workloads.ts";

function metricsApi(status: "True" | "False"): Workload {
  const condition = {
    type: "Available",
    status,
    reason: "Probed",
    message: "",
    lastTransitionTime: "2026-01-01T00:00:00Z",
  };
  return {
    kind: "APIService",
    metadata: { name: "v1beta1.metrics.k8s.io" },
    status: { conditions: [condition] },
  };
}

function workloads(available: number): readonly Workload[] {
  return [
    {
      kind: "Deployment",
      metadata: { name: "operator" },
      spec: { replicas: 2 },
      status: { availableReplicas: available },
    },
    {
      kind: "DaemonSet",
      metadata: { name: "policy" },
      status: { desiredNumberScheduled: 2, numberAvailable: available },
    },
  ];
}

describe("unavailable workloads", () => {
  it("are none if all pods and the metrics API are available", () => {
    expect(describeUnavailable([...workloads(2), metricsApi("True")])).to.deep.equal([]);
  });

  it("include each workload that lacks a pod, and an API that fails its probe", () => {
    expect(describeUnavailable([...workloads(1), metricsApi("False")])).to.deep.equal([
      "Deployment operator is not available",
      "DaemonSet policy is not available",
      "APIService v1beta1.metrics.k8s.io is not available",
    ]);
  });

  it("include a DaemonSet without a status, and a metrics API that is not registered", () => {
    expect(describeUnavailable([{ kind: "DaemonSet", metadata: { name: "new" } }])).to.deep.equal([
      "DaemonSet new is not available",
      "APIService v1beta1.metrics.k8s.io does not exist",
    ]);
  });
});
