import { expect } from "chai";
import * as fc from "fast-check";
import type { NodeId } from "@cluster-os/identity";
import { planIndex, type IndexFacts, type IndexPlan } from "../src/index.ts";
import { alice, bob, carol } from "./support.ts";

const [a, b, c] = [alice.identity.nodeId, bob.identity.nodeId, carol.identity.nodeId] as const;

const ROWS: readonly {
  readonly name: string;
  /** Node IDs by index, according to the API and to the signed records. */
  readonly taken?: Readonly<Record<number, NodeId>>;
  readonly admitted?: Readonly<Record<number, NodeId>>;
  readonly plan: IndexPlan;
}[] = [
  { name: "takes index 1 if none is allocated", plan: { kind: "take", index: 1 } },
  { name: "takes the lowest free index", taken: { 1: a, 3: b }, plan: { kind: "take", index: 2 } },
  { name: "keeps an existing index", taken: { 1: a, 3: c }, plan: { kind: "given", index: 3 } },
  {
    name: "skips an index that only a signed record allocates",
    taken: { 1: a },
    admitted: { 1: a, 2: b },
    plan: { kind: "take", index: 3 },
  },
  {
    name: "retakes its own index if etcd lost it",
    taken: { 1: a },
    admitted: { 1: a, 3: c },
    plan: { kind: "take", index: 3 },
  },
  {
    name: "gives up an index that a signed record allocates to another node",
    taken: { 2: c },
    admitted: { 2: b },
    plan: { kind: "take", index: 1 },
  },
  {
    name: "keeps its signed index even if etcd lists another node",
    taken: { 2: b },
    admitted: { 2: c },
    plan: { kind: "given", index: 2 },
  },
  {
    name: "reports that all indexes are taken",
    taken: { 1: a, 2: b },
    admitted: { 3: a, 4: b },
    plan: { kind: "none-left" },
  },
];

describe("planIndex", () => {
  const facts = ({
    taken = {},
    admitted = {},
  }: Pick<(typeof ROWS)[number], "taken" | "admitted">): IndexFacts => ({
    nodeId: c,
    maxIndex: 4,
    taken: new Map(Object.entries(taken).map(([index, nodeId]) => [Number(index), nodeId])),
    admitted: Object.entries(admitted).map(([index, nodeId]) => ({ index: Number(index), nodeId })),
  });

  for (const { name, plan, ...known } of ROWS)
    it(name, () => expect(planIndex(facts(known))).to.deep.equal(plan));

  it("never allocates another node's index", async () => {
    const owners: fc.Arbitrary<Readonly<Record<number, NodeId>>> = fc.dictionary(
      fc.constantFrom("1", "2", "3", "4"),
      fc.constantFrom(a, b, c),
    );
    await fc.assert(
      fc.property(owners, owners, (taken, admitted) => {
        const plan = planIndex(facts({ taken, admitted }));
        if (plan.kind === "none-left") return;
        expect(admitted[plan.index] ?? c).to.equal(c);
        if (plan.kind === "take") expect(taken[plan.index]).to.equal(undefined);
      }),
    );
  });
});
