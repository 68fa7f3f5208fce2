import type { MergeDecision, ClusterReportPayload } from "@cluster-os/admission";
import { expect } from "chai";
import * as fc from "fast-check";
import { mergeBlocker, compareClusterReports, planMerge, type MergeStep } from "../src/index.ts";

const [A, B, C] = ["a", "b", "c"].map((digit) => digit.repeat(32)) as [string, string, string];
const id = (digit: string): string => digit.repeat(16);

function cluster(clusterId: string, report: Partial<ClusterReportPayload> = {}): ClusterReportPayload {
  return { clusterId, isInUse: false, nodes: 2, ...report };
}
const yields = (other: string, number = "1"): { decision: MergeDecision } => ({
  decision: { kind: "yields", id: id(number), other },
});
const stays = (other: string, answers = "1"): { decision: MergeDecision } => ({
  decision: { kind: "stays", id: id("9"), other, answers: id(answers) },
});
const dissolved = (other: string): { decision: MergeDecision } => ({
  decision: { kind: "dissolved", id: id("8"), other },
});
const USED = { isInUse: true };
const NEEDS_APPROVAL = { needsApproval: true } as const;

describe("planMerge", () => {
  const cases: readonly (readonly [
    what: string,
    own: ClusterReportPayload,
    others: readonly ClusterReportPayload[],
    step: MergeStep,
    isSettled?: boolean,
  ])[] = [
    ["no other cluster is visible", cluster(A), [], { kind: "wait" }],
    ["it is empty, the other one in use", cluster(A), [cluster(B, USED)], { kind: "yield", to: B }],
    ["it is in use, the other one empty", cluster(A, USED), [cluster(B)], { kind: "wait" }],
    ["both are in use", cluster(A, USED), [cluster(B, USED)], { kind: "wait" }],
    ["both are empty, it is smaller", cluster(A, { nodes: 1 }), [cluster(B)], { kind: "yield", to: B }],
    ["both are empty, it is larger", cluster(B, { nodes: 3 }), [cluster(A)], { kind: "wait" }],
    ["both are empty and as large, its ID is higher", cluster(B), [cluster(A)], { kind: "yield", to: A }],
    ["both are empty and as large, its ID is lower", cluster(A), [cluster(B)], { kind: "wait" }],
    ["of two others one is in use", cluster(A), [cluster(B), cluster(C, USED)], { kind: "yield", to: C }],
    ["the other one has merged", cluster(B), [cluster(A, dissolved(C))], { kind: "wait" }],
    [
      "the other one yields to it",
      cluster(A),
      [cluster(B, yields(A))],
      { kind: "stay", other: B, answers: id("1") },
    ],
    ["the other one yields to a third", cluster(A, { nodes: 3 }), [cluster(B, yields(C))], { kind: "wait" }],
    ["it has already responded", cluster(A, stays(B)), [cluster(B, yields(A))], { kind: "wait" }],
    [
      "the other one yields again",
      cluster(A, stays(B)),
      [cluster(B, yields(A, "2"))],
      { kind: "stay", other: B, answers: id("2") },
    ],
    [
      "both yield",
      cluster(A, yields(B)),
      [cluster(B, yields(A))],
      { kind: "stay", other: B, answers: id("1") },
    ],
    ["it yields and has no response", cluster(B, yields(A)), [cluster(A)], { kind: "wait" }],
    [
      "it yields and has a response",
      cluster(B, yields(A)),
      [cluster(A, stays(B))],
      { kind: "dissolve", into: A },
    ],
    [
      "it has a response, but may still accept objects",
      cluster(B, yields(A)),
      [cluster(A, stays(B))],
      { kind: "wait" },
      false,
    ],
    [
      "the response is to an earlier decision",
      cluster(B, yields(A, "2")),
      [cluster(A, stays(B, "1"))],
      { kind: "wait" },
    ],
    [
      "a user created an object in the meantime",
      cluster(B, { ...USED, ...yields(A) }),
      [cluster(A, stays(B))],
      { kind: "resume" },
    ],
    ["the other one is no longer visible", cluster(B, yields(A)), [], { kind: "resume" }],
    ["it has merged", cluster(B, dissolved(A)), [cluster(A)], { kind: "wait" }],
    [
      "the other one requires approval",
      cluster(B),
      [cluster(A, { ...USED, ...NEEDS_APPROVAL })],
      { kind: "wait" },
    ],
    [
      "one of two others requires approval",
      cluster(C),
      [cluster(A, NEEDS_APPROVAL), cluster(B)],
      { kind: "yield", to: B },
    ],
    [
      "the other one now requires approval",
      cluster(B, yields(A)),
      [cluster(A, NEEDS_APPROVAL)],
      { kind: "resume" },
    ],
    [
      "it requires approval, and the other one yields",
      cluster(A, NEEDS_APPROVAL),
      [cluster(B, yields(A))],
      { kind: "stay", other: B, answers: id("1") },
    ],
  ];
  for (const [what, own, others, step, isSettled = true] of cases)
    it(`${what}: ${step.kind}`, () => {
      expect(planMerge({ own, others, isSettled, isGivenUp: false })).to.deep.equal(step);
    });

  it("an administrator abandons it for a cluster that requires approval: yield", () => {
    const own = cluster(A, { nodes: 0 });
    const step = planMerge({ own, others: [cluster(B, NEEDS_APPROVAL)], isSettled: true, isGivenUp: true });
    expect(step).to.deep.equal({ kind: "yield", to: B });
  });

  const hosts: readonly (readonly [
    what: string,
    host: ClusterReportPayload,
    guest: ClusterReportPayload,
    by?: string,
  ])[] = [
    ["requires approval", cluster(A, NEEDS_APPROVAL), cluster(B), A],
    ["requires no approval", cluster(A), cluster(B)],
    [
      "requires approval, and the other one is in use",
      cluster(A, { ...USED, ...NEEDS_APPROVAL }),
      cluster(B, USED),
    ],
    [
      "requires approval, and the other one yields to a third",
      cluster(A, NEEDS_APPROVAL),
      cluster(B, yields(C)),
    ],
  ];
  for (const [what, host, guest, expected] of hosts)
    it(`the cluster that would stay ${what}: ${expected ? "barred" : "not barred"}`, () => {
      expect([mergeBlocker(host, guest), mergeBlocker(guest, host)]).to.deep.equal([expected, expected]);
    });
});

/** Models clusters that each have their own etcd and possibly stale reports of the others. */
class Model {
  readonly clusters: ClusterReportPayload[];
  readonly #reports: ClusterReportPayload[][];
  readonly #settled = new Set<string>();
  #ids = 0;

  constructor(initial: readonly Partial<ClusterReportPayload>[]) {
    this.clusters = initial.map((report, at) => cluster("abcd"[at]!.repeat(32), report));
    this.#reports = initial.map(() => []);
  }

  /**
   * Delivers a report, which `to` keeps until the next one. With `isOutdated`, the report has the wrong
   * `isInUse`.
   */
  deliverReport(to: number, from: number, isOutdated = false): void {
    if (to === from) return;
    const report = this.clusters[from]!;
    const known = this.#reports[to]!.filter(({ clusterId }) => clusterId !== report.clusterId);
    this.#reports[to] = [...known, { ...report, isInUse: report.isInUse !== isOutdated }];
  }

  forget(to: number): void {
    this.#reports[to] = [];
  }

  /** A user creates an object, or deletes the last one. */
  use(at: number, isInUse: boolean): void {
    const { decision } = this.clusters[at]!;
    const isRejected = decision?.kind === "dissolved" || this.#settled.has(decision?.id ?? "");
    if (!isInUse || !isRejected) this.clusters[at] = { ...this.clusters[at]!, isInUse };
  }

  settle(at: number): void {
    const { decision } = this.clusters[at]!;
    if (decision?.kind === "yields") this.#settled.add(decision.id);
  }

  reconcile(at: number): void {
    const own = this.clusters[at]!;
    const isSettled = this.#settled.has(own.decision?.id ?? "");
    const step = planMerge({ own, others: this.#reports[at]!, isSettled, isGivenUp: false });
    const decision = this.#decisionOf(step);
    if (step.kind === "dissolve") expect(own.isInUse, "a cluster in use merges into another").to.equal(false);
    if (step.kind !== "wait") this.clusters[at] = { ...own, decision };
  }

  /** Whether every chain of merged clusters ends at a live one. */
  get endsSomewhere(): boolean {
    return this.clusters.every((first) => {
      let at: ClusterReportPayload | undefined = first;
      for (let steps = 0; at?.decision?.kind === "dissolved"; steps += 1) {
        if (steps > this.clusters.length) return false;
        const { other }: MergeDecision = at.decision;
        at = this.clusters.find(({ clusterId }) => clusterId === other);
      }
      return at !== undefined;
    });
  }

  #decisionOf(step: MergeStep): MergeDecision | undefined {
    this.#ids += 1;
    const decisionId = { id: String(this.#ids).padStart(16, "0") };
    switch (step.kind) {
      case "yield":
        return { ...decisionId, kind: "yields", other: step.to };
      case "stay":
        return { ...decisionId, kind: "stays", other: step.other, answers: step.answers };
      case "dissolve":
        return { ...decisionId, kind: "dissolved", other: step.into };
      default:
        return undefined;
    }
  }
}

describe("clusters with stale reports of each other", () => {
  const at = fc.nat({ max: 3 });
  const events = fc.array(
    fc.oneof(
      { weight: 4, arbitrary: fc.tuple(fc.constant("receive"), at, at) },
      { weight: 4, arbitrary: fc.tuple(fc.constant("receive outdated"), at, at) },
      { weight: 8, arbitrary: fc.tuple(fc.constant("reconcile"), at, at) },
      { weight: 4, arbitrary: fc.tuple(fc.constant("settle"), at, at) },
      { weight: 4, arbitrary: fc.tuple(fc.constant("use"), at, at) },
      { weight: 1, arbitrary: fc.tuple(fc.constant("forget"), at, at) },
    ),
    { maxLength: 120, size: "max" },
  );
  const report = fc.record({ nodes: fc.integer({ min: 1, max: 2 }), approval: fc.nat({ max: 3 }) });
  const reports = fc.array(
    report.map(({ nodes, approval }) => ({ nodes, ...(approval === 0 && NEEDS_APPROVAL) })),
    { minLength: 2, maxLength: 3 },
  );

  it("never merge in a cycle or while in use, and all unneeded ones merge once reports are current", async () => {
    await fc.assert(
      fc.property(reports, events, (initial, happened) => {
        const model = new Model(initial);
        const position = (number: number): number => number % initial.length;
        for (const [what, one, other] of happened) {
          if (what.startsWith("receive"))
            model.deliverReport(position(one), position(other), what !== "receive");
          else if (what === "reconcile") model.reconcile(position(one));
          else if (what === "settle") model.settle(position(one));
          else if (what === "use") model.use(position(one), other > 1);
          else model.forget(position(one));
          expect(model.endsSomewhere, "a circle").to.equal(true);
        }
        for (let round = 0; round < 20; round += 1)
          for (const to of initial.keys()) {
            for (const from of initial.keys()) model.deliverReport(to, from);
            model.reconcile(to);
            model.settle(to);
          }
        const living = model.clusters.filter(({ decision }) => decision?.kind !== "dissolved");
        const isNeeded = (one: ClusterReportPayload): boolean =>
          one.isInUse ||
          !living.some((other) => !other.needsApproval && compareClusterReports(other, one) < 0);
        expect(living.filter((one) => !isNeeded(one))).to.deep.equal([]);
      }),
      { numRuns: 2_000 },
    );
  }).timeout(60_000);
});
