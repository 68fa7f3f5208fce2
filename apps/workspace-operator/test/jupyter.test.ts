import { clusterNodeObject, JUPYTER_BUILD_LABEL, type ClusterNodeObject } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { operatorDeployment, placeOperator } from "../src/jupyter/deployment.ts";
import { isRejected } from "../src/jupyter/rejected-pods.ts";

const OLD = "registry.local/cluster-os/jupyterhub-operator:0.9.0-aaaaaaaaaaaa";
const NEW = "registry.local/cluster-os/jupyterhub-operator:0.10.0-bbbbbbbbbbbb";

function node(operatorImage: string, status: "True" | "False" = "True"): ClusterNodeObject {
  const ready = {
    type: "Ready",
    status,
    reason: "Test",
    message: "",
    lastTransitionTime: "2026-01-01T00:00:00Z",
  };
  return {
    ...clusterNodeObject("n-aaaaaaaaaa"),
    status: { jupyter: { frontDoor: "Off", operatorImage }, conditions: [ready] },
  };
}

describe("the Deployment of jupyterhub-operator", () => {
  for (const [what, nodes, placement] of [
    ["does not exist without the package", [clusterNodeObject("n-aaaaaaaaaa")], undefined],
    ["never runs an image from elsewhere", [node("example.org/x:aaaaaaaaaaaa")], undefined],
    ["has one replica on one node", [node(OLD)], { image: OLD, replicas: 1 }],
    ["has two replicas at most", [node(OLD), node(OLD), node(OLD), node(NEW)], { image: OLD, replicas: 2 }],
    ["takes the newer image in a tie", [node(OLD), node(NEW)], { image: NEW, replicas: 1 }],
    ["prefers ready nodes", [node(NEW, "False"), node(NEW, "False"), node(OLD)], { image: OLD, replicas: 1 }],
  ] as const) {
    it(what, () => {
      expect(placeOperator(nodes)).to.deep.equal(placement);
    });
  }

  it("is probed less often and with longer timeouts on slow nodes", () => {
    const probe = "spec.template.spec.containers[0].livenessProbe";
    expect(operatorDeployment({ image: NEW, replicas: 1 }, new Timeouts(2.5))).to.nested.include({
      [`${probe}.periodSeconds`]: 75,
      "spec.template.spec.tolerations[1].tolerationSeconds": 75,
      [`${probe}.timeoutSeconds`]: 13,
    });
  });
});

describe("the pods that an upgrade leaves behind", () => {
  const build = { [JUPYTER_BUILD_LABEL]: "aaaaaaaaaaaa" };
  const rejected = { phase: "Failed", reason: "NodeAffinity" };
  for (const [what, nodeSelector, status, expected] of [
    ["include a pod of the previous build that the kubelet rejected", build, rejected, true],
    ["include a pod that the kubelet stopped, and that exited with 0", build, { phase: "Succeeded" }, true],
    ["include a pod that the kubelet killed", build, { phase: "Failed" }, true],
    ["exclude a pod that still runs", build, { phase: "Running" }, false],
    ["exclude a pod that failed for another reason", build, { phase: "Failed", reason: "Evicted" }, false],
    ["exclude a user's rejected pod", { "example.org/fast": "yes" }, rejected, false],
  ] as const) {
    it(what, () => {
      const pod = {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "hub" },
        spec: { nodeSelector },
        status,
      };
      expect(isRejected(pod)).to.equal(expected);
    });
  }
});
