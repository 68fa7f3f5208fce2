import {
  APPLY_ROLES_ANNOTATION,
  clusterNodeObject,
  type ClusterNodeObject,
  type ClusterNodeStatus,
} from "@cluster-os/api";
import { expect } from "chai";
import { trimClusterNode } from "../src/trim.ts";
import { planController, type ControllerObserved } from "../src/plan/controller.ts";
import { desiredDrains } from "../src/plan/drains.ts";
import { nodeInfoOf } from "../src/plan/node-info.ts";
import { replicaStatus, lease, NOW, POLICY } from "./fixtures.ts";

const condition = (type: string, isTrue: boolean, reason: string) =>
  ({
    type,
    status: isTrue ? "True" : "False",
    reason,
    message: "",
    lastTransitionTime: "2026-06-01T12:00:00Z",
  }) as const;

function node(
  name: string,
  storage?: string,
  status: ClusterNodeStatus = {},
  isReady = true,
): ClusterNodeObject {
  const mounted = storage === undefined ? [] : [condition("StorageMounted", storage === "Mounted", storage)];
  const conditions = [condition("Ready", isReady, "Test"), ...mounted];
  return { ...clusterNodeObject(name), status: { slurm: {}, conditions, ...status } };
}

function withRoles(object: ClusterNodeObject, ...roles: string[]): ClusterNodeObject {
  const metadata = { ...object.metadata, annotations: { [APPLY_ROLES_ANNOTATION]: "true" } };
  return { ...object, metadata, spec: { roles } };
}

const nodeInfosOf = (nodes: ClusterNodeObject[]) =>
  nodes.map((one) => nodeInfoOf(trimClusterNode(one), false));

function drains(...nodes: ClusterNodeObject[]): string[] {
  const nodeInfos = nodeInfosOf(nodes);
  return desiredDrains(nodeInfos, nodeInfos, []).map(({ node: name, reason }) => `${name} ${reason}`);
}

describe("drains and storage", () => {
  it("drains a node whose own mount fails, until it has mounted", () => {
    const others = [node("n-b", "Mounted"), node("n-c")];
    expect(drains(node("n-a", "MountFailed"), ...others)).to.deep.equal([
      "n-a cluster-os: cannot mount the shared file system",
    ]);
    expect(drains(node("n-a", "Mounted"), ...others)).to.deep.equal([]);
  });

  it("drains no node in an outage, whichever reason the nodes report", () => {
    const dead = node("n-d", "Mounted", {}, false);
    for (const first of ["Unavailable", "MountFailed"])
      for (const second of ["Unavailable", "MountFailed"])
        expect(drains(node("n-a", first), node("n-b", second), node("n-c"), dead)).to.deep.equal([]);
  });

  it("drains a node while it copies local homes, but not while it uses them", () => {
    const inState = (state: "Local" | "Waiting" | "Copying") =>
      drains(node("n-a", "Starting", { storage: { mount: { state: "Mounted" }, home: { state } } }));
    expect(inState("Copying")).to.deep.equal(["n-a cluster-os: copying local home directories"]);
    expect([...inState("Local"), ...inState("Waiting")]).to.deep.equal([]);
  });
});

describe("spec.roles", () => {
  const observed = {
    policy: POLICY,
    isExpired: false,
    isLongExpired: false,
    nowMs: NOW,
  } satisfies Partial<ControllerObserved>;
  const first = (...nodes: ClusterNodeObject[]) =>
    planController({ ...observed, nodeInfos: nodeInfosOf(nodes), lease: undefined })?.lease;

  it("drains a node without slurm-worker, which stays a member", () => {
    const storing = withRoles(node("n-a"), "storage");
    expect(drains(storing, withRoles(node("n-b"), "slurm-worker"), withRoles(node("n-c")))).to.deep.equal([
      "n-a cluster-os: spec.roles does not include slurm-worker",
    ]);
    expect(nodeInfosOf([storing])[0]?.isExcluded).to.equal(false);
  });

  it("ignores a list that was stored before the upgrade", () => {
    expect(drains({ ...node("n-a"), metadata: { name: "n-a" }, spec: { roles: ["storage"] } })).to.deep.equal(
      [],
    );
  });

  it("chooses no node without slurm-controller", () => {
    expect(first(withRoles(node("n-a"), "slurm-worker"), node("n-b"))).to.deep.include({
      holder: "n-b",
      replicas: ["n-b"],
    });
  });

  it("moves the controller off a node that loses the role", () => {
    const replica = (name: string) => node(name, undefined, { slurm: replicaStatus(4, 1) });
    const nodeInfos = nodeInfosOf([
      withRoles(replica("n-a"), "slurm-worker"),
      replica("n-b"),
      replica("n-c"),
    ]);
    expect(planController({ ...observed, nodeInfos, lease: lease() })?.lease.isReleaseWanted).to.equal(true);
  });

  it("ignores the roles if they leave no candidate", () => {
    expect(first(withRoles(node("n-a"), "slurm-worker"))?.holder).to.equal("n-a");
  });
});
