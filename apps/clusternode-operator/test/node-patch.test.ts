import { expect } from "chai";
import * as fc from "fast-check";
import type { Node, Taint } from "@cluster-os/kube";
import { APPLIED_ANNOTATION, desiredNode, planNodePatch, type DesiredNode } from "../src/plan/node-patch.ts";
import { kubernetesNode, patched } from "./fixtures.ts";

const NOTHING: DesiredNode = { labels: {}, taints: [], isCordoned: false };
const gpuTaint: Taint = { key: "gpu", value: "yes", effect: "NoSchedule" };
const notReady: Taint = { key: "node.kubernetes.io/not-ready", effect: "NoExecute" };

/** Returns the Node after the operator has applied each desired state in order. */
function after(node: Node, ...states: readonly DesiredNode[]): Node {
  return states.reduce((current, desired) => {
    const patch = planNodePatch(desired, current);
    return patch ? patched(current, patch) : current;
  }, node);
}

describe("desiredNode", () => {
  it("contains the spec and a label for each role except server", () => {
    const spec = { unschedulable: true, labels: { rack: "7" }, taints: [{ ...gpuTaint, value: "" }] };
    expect(desiredNode(spec, ["server", "worker"])).to.deep.equal({
      labels: { rack: "7", "node-role.kubernetes.io/worker": "" },
      taints: [{ key: "gpu", effect: "NoSchedule" }],
      isCordoned: true,
    });
    expect(desiredNode(undefined, [])).to.deep.equal(NOTHING);
  });
});

describe("planNodePatch", () => {
  const table: readonly {
    readonly name: string;
    readonly desired: DesiredNode;
    readonly node: Node;
    readonly patch: unknown;
  }[] = [
    {
      name: "does nothing if nothing is desired",
      desired: NOTHING,
      node: kubernetesNode(),
      patch: undefined,
    },
    {
      name: "cordons the Node",
      desired: { ...NOTHING, isCordoned: true },
      node: kubernetesNode(),
      patch: {
        metadata: { resourceVersion: "7", annotations: { [APPLIED_ANNOTATION]: '{"cordon":true}' } },
        spec: { unschedulable: true },
      },
    },
    {
      name: "does not take ownership of an existing cordon",
      desired: { ...NOTHING, isCordoned: true },
      node: kubernetesNode({ spec: { unschedulable: true } }),
      patch: undefined,
    },
    {
      name: "does not remove another client's cordon",
      desired: NOTHING,
      node: kubernetesNode({ spec: { unschedulable: true } }),
      patch: undefined,
    },
    {
      name: "adds a label",
      desired: { ...NOTHING, labels: { rack: "7" } },
      node: kubernetesNode(),
      patch: {
        metadata: {
          resourceVersion: "7",
          labels: { rack: "7" },
          annotations: { [APPLIED_ANNOTATION]: '{"labels":["rack"]}' },
        },
      },
    },
    {
      name: "adds a taint and preserves other taints",
      desired: { ...NOTHING, taints: [gpuTaint] },
      node: kubernetesNode({ spec: { taints: [notReady] } }),
      patch: {
        metadata: {
          resourceVersion: "7",
          annotations: { [APPLIED_ANNOTATION]: '{"taints":["gpu:NoSchedule"]}' },
        },
        spec: { taints: [notReady, gpuTaint] },
      },
    },
    {
      name: "removes the last taint",
      desired: NOTHING,
      node: after(kubernetesNode(), { ...NOTHING, taints: [gpuTaint] }),
      patch: {
        metadata: { resourceVersion: "8", annotations: { [APPLIED_ANNOTATION]: null } },
        spec: { taints: null },
      },
    },
    {
      name: "owns nothing if the annotation is malformed",
      desired: NOTHING,
      node: kubernetesNode({
        metadata: { name: "n-a", resourceVersion: "7", annotations: { [APPLIED_ANNOTATION]: "{" } },
        spec: { unschedulable: true },
      }),
      patch: { metadata: { resourceVersion: "7", annotations: { [APPLIED_ANNOTATION]: null } } },
    },
  ];
  for (const { name, desired, node, patch } of table) {
    it(name, () => expect(planNodePatch(desired, node)).to.deep.equal(patch));
  }

  it("restores its own cordon after an uncordon, and removes it when it is no longer desired", () => {
    const cordoned = after(kubernetesNode(), { ...NOTHING, isCordoned: true });
    const undone = { ...cordoned, spec: {} };
    expect(planNodePatch({ ...NOTHING, isCordoned: true }, undone)?.spec).to.deep.equal({
      unschedulable: true,
    });
    expect(after(cordoned, NOTHING).spec).to.deep.equal({});
  });

  it("updates and removes a label", () => {
    const node = after(kubernetesNode(), { ...NOTHING, labels: { rack: "7" } });
    expect(after(node, { ...NOTHING, labels: { rack: "8" } }).metadata.labels?.["rack"]).to.equal("8");
    expect(after(node, NOTHING).metadata).to.deep.include({ labels: { "kubernetes.io/os": "linux" } });
  });
});

const name = fc.constantFrom("rack", "zone", "gpu", "tier");
const value = fc.constantFrom("", "a", "b");
const labels = fc.dictionary(name, value);
const taint = fc.record({
  key: name,
  value,
  effect: fc.constantFrom("NoSchedule" as const, "NoExecute" as const),
});
const taints = fc.uniqueArray(taint, { selector: ({ key, effect }) => `${key}:${effect}` });
const anyDesired: fc.Arbitrary<DesiredNode> = fc.record({ labels, taints, isCordoned: fc.boolean() });
const byName = (left: Taint, right: Taint): number =>
  `${left.key}${left.effect}` < `${right.key}${right.effect}` ? -1 : 1;

/** A Node with arbitrary labels, taints and cordon from other clients. */
const foreignNode = fc
  .record({ labels, taints, unschedulable: fc.boolean() })
  .map(({ labels: present, taints: theirs, unschedulable }) => {
    const metadata = { name: "n-a", resourceVersion: "7", labels: present };
    const spec = {
      ...(theirs.length > 0 && { taints: theirs }),
      ...(unschedulable && { unschedulable }),
    };
    return kubernetesNode({ metadata, spec });
  });

describe("planNodePatch for any desired state", () => {
  it("converges after one patch", async () => {
    await fc.assert(
      fc.property(foreignNode, fc.array(anyDesired, { minLength: 1, maxLength: 5 }), (node, states) => {
        const last = states.at(-1) as DesiredNode;
        const result = after(node, ...states);
        expect(planNodePatch(last, result)).to.equal(undefined);
        expect(result.metadata.labels ?? {}).to.include(last.labels);
        for (const { key, effect, value: desired = "" } of last.taints) {
          const found = result.spec?.taints?.find((one) => one.key === key && one.effect === effect);
          expect(found?.value ?? "").to.equal(desired);
        }
        if (last.isCordoned) expect(result.spec?.unschedulable).to.equal(true);
      }),
    );
  });

  it("never changes a label or taint that was never desired", async () => {
    await fc.assert(
      fc.property(foreignNode, fc.array(anyDesired, { maxLength: 5 }), (node, states) => {
        const result = after(node, ...states, NOTHING);
        const touchedLabels = new Set(states.flatMap(({ labels: some }) => Object.keys(some)));
        for (const [label, present] of Object.entries(node.metadata.labels ?? {})) {
          if (!touchedLabels.has(label)) expect(result.metadata.labels?.[label]).to.equal(present);
        }
        const touched = new Set(
          states.flatMap(({ taints: some }) => some.map((one) => `${one.key}:${one.effect}`)),
        );
        for (const present of node.spec?.taints ?? []) {
          if (!touched.has(`${present.key}:${present.effect}`))
            expect(result.spec?.taints).to.deep.include(present);
        }
        // Another client's cordon survives any sequence of desired states.
        if (node.spec?.unschedulable) expect(result.spec?.unschedulable).to.equal(true);
      }),
    );
  });

  it("restores the original Node when the desired state is cleared, unless values conflicted", async () => {
    await fc.assert(
      fc.property(foreignNode, anyDesired, (node, desired) => {
        const labelsFit = Object.entries(desired.labels).every(
          ([label, text]) => (node.metadata.labels?.[label] ?? text) === text,
        );
        const taintsFit = desired.taints.every((one) =>
          (node.spec?.taints ?? []).every(
            (other) => other.key !== one.key || other.effect !== one.effect || other.value === one.value,
          ),
        );
        fc.pre(labelsFit && taintsFit);
        const result = after(node, desired, NOTHING);
        const shape = ({ metadata, spec }: Node) => ({
          labels: metadata.labels ?? {},
          annotations: metadata.annotations ?? {},
          taints: [...(spec?.taints ?? [])].sort(byName),
          unschedulable: spec?.unschedulable ?? false,
        });
        expect(shape(result)).to.deep.equal(shape(node));
      }),
    );
  });
});
