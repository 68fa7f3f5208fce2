import { USER_LIMITS_ANNOTATION } from "@cluster-os/api";
import type { AnyObject } from "@cluster-os/kube";
import { expect } from "chai";
import { defaultQuota, planLimits, type LimitsObserved } from "../src/limits/plan.ts";

const PC = { cpu: 4, memory: "6Gi" };
const namespace = (annotations = {}) => ({
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name: "user-ada", annotations },
});
const NEW: LimitsObserved = { sharing: "Pool", nodes: [PC], namespace: namespace(), objects: [] };
const objects = planLimits(NEW).flatMap((step) => (step.kind === "create" ? [step.object] : []));
const SETTLED = { ...NEW, objects, namespace: namespace({ [USER_LIMITS_ANNOTATION]: "created" }) };
const edited = (change: object): AnyObject[] =>
  objects.map((one) =>
    one.kind === "ResourceQuota" ? { ...one, spec: { hard: { ...defaultQuota([PC]), ...change } } } : one,
  );

describe("the default limits of a user's namespace", () => {
  for (const [count, cpus, mib] of [
    [1, 3, 4096],
    [2, 4, 6144],
    [3, 4, 6144],
    [12, 12, 18_432],
  ] as const) {
    it(`allow ${cpus} CPUs and ${mib} MiB of ${count} PCs`, () => {
      expect(defaultQuota(Array.from({ length: count }, () => PC))).to.include({
        "requests.cpu": String(cpus),
        "requests.memory": `${mib}Mi`,
      });
    });
  }

  const grown = { ...SETTLED, nodes: [PC, PC] };
  const own = { apiVersion: "v1", kind: "ResourceQuota", metadata: { name: "own" } };
  const cases: readonly (readonly [string, LimitsObserved, readonly string[]])[] = [
    ["are created with Pool", NEW, ["create", "create", "annotate"]],
    ["are not created with Fixed", { ...NEW, sharing: "Fixed" }, []],
    ["are not added to an administrator's own", { ...NEW, objects: [own] }, []],
    ["settle", SETTLED, []],
    ["follow the cluster's size", { ...grown, objects: edited({ "requests.memory": "4Gi" }) }, ["replace"]],
    ["stay edited", { ...grown, objects: edited({ "requests.cpu": "2500m" }) }, []],
    ["stay deleted", { ...grown, objects: [] }, []],
    ["stay while the mode is unknown", { ...grown, sharing: undefined }, []],
    ["are removed with Fixed", { ...SETTLED, sharing: "Fixed" }, ["delete", "delete", "annotate"]],
    ["stay with Fixed if edited", { ...SETTLED, sharing: "Fixed", objects: edited({ pods: "1" }) }, []],
  ];
  for (const [what, observed, steps] of cases) {
    it(what, () => {
      expect(planLimits(observed).map(({ kind }) => kind)).to.deep.equal(steps);
    });
  }
});
