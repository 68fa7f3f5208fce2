import { LOAN_GATE } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import { expect } from "chai";
import { allows, type Constraints } from "../src/pool/constraints.ts";
import { poolPodOf, trimPod, type Pod } from "../src/pool/pods.ts";

const metadata = { name: "p", namespace: "lab", uid: "u" };
const container = (memory: string, more = {}) => ({
  name: "c",
  resources: { requests: { memory } },
  ...more,
});
const summary = (spec: Pod["spec"] = {}, status: Pod["status"] = {}) =>
  trimPod({ apiVersion: "v1", kind: "Pod", metadata, spec, status }).summary;

describe("a pod's request", () => {
  const memory = (...args: Parameters<typeof summary>) => summary(...args)?.requests["memory"];

  it("includes sidecars, the largest init container and the overhead", () => {
    const containers = [container("10"), container("20")];
    const sidecar = container("5", { restartPolicy: "Always" });
    expect(memory({ containers, initContainers: [sidecar], overhead: { memory: "1" } })).to.equal(36);
    expect(memory({ containers, initContainers: [sidecar, container("100")] })).to.equal(105);
    expect(memory({ containers, resources: { requests: { memory: "1.5Ki" } } })).to.equal(1536);
  });

  it("is the larger size during a resize, unless the kubelet can never apply it", () => {
    const status = { containerStatuses: [container("20")] };
    const conditions = [{ type: "PodResizePending", reason: "Infeasible" }];
    expect(memory({ containers: [container("10")] }, status)).to.equal(20);
    expect(memory({ containers: [container("30")] }, status)).to.equal(30);
    expect(memory({ containers: [container("30")] }, { ...status, conditions })).to.equal(20);
  });

  it("ends when the pod exits", () => {
    expect(summary({ containers: [container("10")] }, { phase: "Succeeded" })).to.equal(undefined);
  });

  it("counts against a UID only if a user has it", () => {
    const pod = { apiVersion: "v1", kind: "Pod", metadata };
    const owners = [10_000, 101].map(
      (runAsUser) => poolPodOf(pod, summary({ securityContext: { runAsUser } })!, new Set([10_000])).owner,
    );
    expect(owners).to.deep.equal([10_000, undefined]);
  });

  it("is borrowed only if CPUs or memory are what the pod lacks", () => {
    const waits = (message: string) =>
      summary({}, { conditions: [{ type: "PodScheduled", message }] })?.constraints !== undefined;
    expect(["3 Insufficient cpu.", "unbound PersistentVolumeClaims"].map(waits)).to.deep.equal([true, false]);
  });

  it("is borrowed behind the pool's gate and just after it, but not behind another gate", () => {
    const conditions = [{ type: "PodScheduled", reason: "SchedulingGated" }];
    const waits = (names: readonly string[]) =>
      summary({ schedulingGates: names.map((name) => ({ name })) }, { conditions })?.constraints !==
      undefined;
    expect([[LOAN_GATE], [], ["other", LOAN_GATE]].map(waits)).to.deep.equal([true, true, false]);
  });
});

describe("the nodes that a pod accepts", () => {
  const node: Node = { apiVersion: "v1", kind: "Node", metadata: { name: "n", labels: { rack: "7" } } };
  const term = (one: object): Constraints => ({
    affinity: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [one] } },
    },
  });
  const label = (key: string, operator: string, ...values: string[]) =>
    term({ matchExpressions: [{ key, operator, values }] });
  const named = (name: string) =>
    term({ matchFields: [{ key: "metadata.name", operator: "In", values: [name] }] });

  it("follow selectors and required affinity", () => {
    const yes = [
      { nodeSelector: { rack: "7" } },
      named("n"),
      label("rack", "Gt", "6"),
      label("gpu", "NotIn", "a"),
    ];
    const no = [
      { nodeSelector: { rack: "8" } },
      named("m"),
      label("rack", "DoesNotExist"),
      label("gpu", "Exists"),
    ];
    expect([...yes, ...no].filter((one) => allows(one, node))).to.deep.equal(yes);
  });

  it("follow taints", () => {
    const tainted: Node = { ...node, spec: { taints: [{ key: "gpu", value: "a", effect: "NoSchedule" }] } };
    const yes = [{ operator: "Exists" }, { key: "gpu", value: "a" }];
    const no = [
      { key: "gpu", value: "b" },
      { operator: "Exists", effect: "NoExecute" },
    ];
    expect([...yes, ...no].filter((one) => allows({ tolerations: [one] }, tainted))).to.deep.equal(yes);
  });
});
