import { clusterNodeObject, ENVIRONMENTS_LABEL, STORAGE_LABEL, type Condition } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import { expect } from "chai";
import { planNode } from "../src/plan/plan-node.ts";

const NOW = "2026-01-01T00:00:00Z";
const BARE: Node = { apiVersion: "v1", kind: "Node", metadata: { name: "n-a" } };
const CLUSTER_NODE = clusterNodeObject("n-a");

describe("the storage label", () => {
  /** The Node after the operator has seen StorageMounted with this reason. */
  function after(node: Node, reason: string | undefined): Node {
    const status = reason === "Mounted" ? "True" : reason === "NotReporting" ? "Unknown" : "False";
    const conditions: Condition[] =
      reason === undefined
        ? []
        : [{ type: "StorageMounted", status, reason, message: "", lastTransitionTime: NOW }];
    const clusterNode = { ...CLUSTER_NODE, status: { conditions } };
    const action = planNode({ clusterNode, node, heartbeat: "unjudged" }, NOW).find(
      (one) => one.kind === "patch-node",
    );
    const merged = (part: "labels" | "annotations") =>
      Object.fromEntries(
        Object.entries({ ...node.metadata[part], ...action?.patch.metadata[part] }).filter(
          (entry): entry is [string, string] => entry[1] !== null,
        ),
      );
    return {
      ...node,
      metadata: { name: "n-a", labels: merged("labels"), annotations: merged("annotations") },
    };
  }

  for (const [reasons, label] of [
    [["Starting"], undefined],
    [["Mounted"], "mounted"],
    [["Mounted", "Unavailable"], "mounted"],
    [["Mounted", "NotReporting"], "mounted"],
    [["Mounted", "MountFailed"], undefined],
    [["Mounted", "Unavailable", "MountFailed"], undefined],
    [["MountFailed", "Unavailable"], undefined],
    [["Mounted", undefined], undefined],
  ] as const) {
    it(`is ${label ?? "absent"} after ${reasons.map((reason) => reason ?? "no condition").join(", ")}`, () => {
      const node = [...reasons].reduce<Node>(after, BARE);
      expect(node.metadata.labels?.[STORAGE_LABEL]).to.equal(label);
    });
  }
});

describe("the environments label", () => {
  for (const [status, label] of [
    ["True", "ready"],
    ["False", undefined],
  ] as const) {
    it(`is ${label ?? "absent"} while EnvironmentsReady is ${status}`, () => {
      const conditions = [
        { type: "EnvironmentsReady", status, reason: "Test", message: "", lastTransitionTime: NOW },
      ];
      const clusterNode = { ...CLUSTER_NODE, status: { conditions } };
      const action = planNode({ clusterNode, node: BARE, heartbeat: "unjudged" }, NOW).find(
        (one) => one.kind === "patch-node",
      );
      expect(action?.patch.metadata.labels?.[ENVIRONMENTS_LABEL]).to.equal(label);
    });
  }
});

describe("SpecApplied and spec.roles", () => {
  function specApplied(wanted: string[], roles: string[], metadata = CLUSTER_NODE.metadata) {
    const clusterNode = { ...CLUSTER_NODE, metadata, spec: { roles: wanted }, status: { roles } };
    return planNode({ clusterNode, node: BARE, heartbeat: "unjudged" }, NOW)
      .find((action) => action.kind === "set-conditions")
      ?.conditions.find(({ type }) => type === "SpecApplied");
  }

  it("is True if the node has the roles", () => {
    expect(specApplied(["worker", "storage"], ["worker", "storage"])?.status).to.equal("True");
  });

  for (const [wanted, roles, message] of [
    [["gpu"], ["worker"], "unknown roles gpu"],
    [["server"], ["worker"], "autopilot chooses the servers"],
    [["worker"], ["server"], "remains a server"],
    [["storage"], ["worker"], "stores no data yet"],
    [["worker"], ["worker", "storage"], "keeps its data"],
    [["slurm-worker"], ["worker"], "cluster-os-slurm"],
  ] as const) {
    it(`explains [${wanted.join()}] on a node that is ${roles.join(" and ")}`, () => {
      const condition = specApplied([...wanted], [...roles]);
      expect(condition).to.include({ status: "False", reason: "RolesNotApplied" });
      expect(condition?.message).to.contain(message);
    });
  }

  it("explains how to apply a list from before the upgrade", () => {
    expect(specApplied(["worker"], ["worker"], { name: "n-a" })?.message).to.contain(
      "cluster-os.dev/apply-roles=true",
    );
  });
});
