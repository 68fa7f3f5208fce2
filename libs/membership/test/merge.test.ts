import { expect } from "chai";
import * as fc from "fast-check";
import {
  mergeAccusation,
  mergeStatement,
  supersedes,
  statusOf,
  type AccusationKind,
  type MemberState,
} from "../src/table/merge.ts";
import type { MemberStatus } from "../src/table/member.ts";
import { signAlive, signLeft, type Statement } from "../src/wire/records.ts";
import { descriptionNumber, identityNumber } from "./mini-network.ts";

const NODE = identityNumber(1);

function alive(incarnation: number, variant = 1): Statement {
  return signAlive(NODE, incarnation, descriptionNumber(variant));
}

function left(incarnation: number): Statement {
  return signLeft(NODE, incarnation);
}

function memberState(statement: Statement, accusation?: AccusationKind): MemberState {
  return { statement, accusation };
}

describe("merging statements", () => {
  const table: {
    name: string;
    current: MemberState | undefined;
    received: Statement;
    expected: MemberStatus | "nothing";
  }[] = [
    { name: "accepts an unknown node", current: undefined, received: alive(1), expected: "alive" },
    {
      name: "accepts an unknown node that has left",
      current: undefined,
      received: left(1),
      expected: "left",
    },
    { name: "ignores a duplicate", current: memberState(alive(1)), received: alive(1), expected: "nothing" },
    {
      name: "ignores an older statement",
      current: memberState(alive(2)),
      received: alive(1),
      expected: "nothing",
    },
    {
      name: "accepts a newer statement",
      current: memberState(alive(1)),
      received: alive(2),
      expected: "alive",
    },
    {
      name: "clears a suspicion on a refutation",
      current: memberState(alive(1), "suspect"),
      received: alive(2),
      expected: "alive",
    },
    {
      name: "revives a failed node on a refutation",
      current: memberState(alive(1), "failed"),
      received: alive(2),
      expected: "alive",
    },
    {
      name: "does not treat a duplicate as a refutation",
      current: memberState(alive(1), "failed"),
      received: alive(1),
      expected: "nothing",
    },
    { name: "prefers left to alive", current: memberState(alive(1)), received: left(1), expected: "left" },
    {
      name: "prefers left to failed",
      current: memberState(alive(1), "failed"),
      received: left(1),
      expected: "left",
    },
    {
      name: "ignores a leave from an earlier incarnation",
      current: memberState(alive(2)),
      received: left(1),
      expected: "nothing",
    },
    {
      name: "revives a node that left, in a new incarnation",
      current: memberState(left(1)),
      received: alive(2),
      expected: "alive",
    },
    {
      name: "does not revive a node that left, in the same incarnation",
      current: memberState(left(1)),
      received: alive(1),
      expected: "nothing",
    },
  ];
  for (const { name, current, received, expected } of table) {
    it(name, () => {
      const merged = mergeStatement(current, received);
      expect(merged ? statusOf(merged) : "nothing").to.equal(expected);
    });
  }

  it("keeps the accusation when two statements of one incarnation differ", () => {
    const [low, high] = [alive(1, 1), alive(1, 2)].sort((a, b) => Buffer.compare(a.bytes, b.bytes));
    const merged = mergeStatement(memberState(low!, "suspect"), high!);
    expect(merged).to.deep.equal(memberState(high!, "suspect"));
  });
});

describe("merging accusations", () => {
  const table: {
    name: string;
    current: MemberState | undefined;
    kind: AccusationKind;
    incarnation: number;
    expected: MemberStatus | "nothing";
  }[] = [
    {
      name: "ignores an unknown node",
      current: undefined,
      kind: "failed",
      incarnation: 1,
      expected: "nothing",
    },
    {
      name: "suspects a live node",
      current: memberState(alive(1)),
      kind: "suspect",
      incarnation: 1,
      expected: "suspect",
    },
    {
      name: "fails a live node",
      current: memberState(alive(1)),
      kind: "failed",
      incarnation: 1,
      expected: "failed",
    },
    {
      name: "fails a suspect",
      current: memberState(alive(1), "suspect"),
      kind: "failed",
      incarnation: 1,
      expected: "failed",
    },
    {
      name: "does not suspect a failed node",
      current: memberState(alive(1), "failed"),
      kind: "suspect",
      incarnation: 1,
      expected: "nothing",
    },
    {
      name: "does not suspect twice",
      current: memberState(alive(1), "suspect"),
      kind: "suspect",
      incarnation: 1,
      expected: "nothing",
    },
    {
      name: "ignores a refuted incarnation",
      current: memberState(alive(2)),
      kind: "failed",
      incarnation: 1,
      expected: "nothing",
    },
    {
      name: "ignores a future incarnation",
      current: memberState(alive(1)),
      kind: "failed",
      incarnation: 2,
      expected: "nothing",
    },
    {
      name: "ignores a node that left",
      current: memberState(left(1)),
      kind: "failed",
      incarnation: 1,
      expected: "nothing",
    },
  ];
  for (const { name, current, kind, incarnation, expected } of table) {
    it(name, () => {
      const merged = mergeAccusation(current, { kind, incarnation });
      expect(merged ? statusOf(merged) : "nothing").to.equal(expected);
    });
  }
});

describe("merging in any order", () => {
  const statements = [1, 2, 3].flatMap((incarnation) => [
    alive(incarnation, 1),
    alive(incarnation, 2),
    left(incarnation),
  ]);
  const accusations = [1, 2, 3].flatMap((incarnation) =>
    (["suspect", "failed"] as const).map((kind) => ({ kind, incarnation })),
  );

  function mergeAll(
    start: MemberState | undefined,
    received: readonly (Statement | { kind: AccusationKind; incarnation: number })[],
  ): MemberState | undefined {
    return received.reduce<MemberState | undefined>(
      (current, one) =>
        ("bytes" in one ? mergeStatement(current, one) : mergeAccusation(current, one)) ?? current,
      start,
    );
  }

  it("gives the same result for statements", async () => {
    await fc.assert(
      fc.property(fc.shuffledSubarray(statements, { minLength: 1 }), fc.nat(), (received, offset) => {
        const other = [
          ...received.slice(offset % received.length),
          ...received.slice(0, offset % received.length),
        ].reverse();
        expect(mergeAll(undefined, received)).to.deep.equal(mergeAll(undefined, other));
      }),
    );
  });

  it("gives the same result with accusations once everything was received twice", async () => {
    const all = [...statements.filter(({ kind }) => kind === "alive"), ...accusations];
    await fc.assert(
      fc.property(fc.shuffledSubarray(all, { minLength: 1 }), (received) => {
        const other = [...received].reverse();
        const first = mergeAll(undefined, [...received, ...received]);
        expect(first).to.deep.equal(mergeAll(undefined, [...other, ...other]));
        expect(mergeAll(first, received), "merging again changes nothing").to.deep.equal(first);
      }),
    );
  });

  it("is monotonic", async () => {
    await fc.assert(
      fc.property(fc.shuffledSubarray([...statements, ...accusations]), (received) => {
        let current: MemberState | undefined;
        for (const one of received) {
          const merged = mergeAll(current, [one]);
          const before = current && { incarnation: current.statement.incarnation, status: statusOf(current) };
          const after = merged && { incarnation: merged.statement.incarnation, status: statusOf(merged) };
          if (before && after) expect(supersedes(before, after)).to.equal(false);
          current = merged;
        }
      }),
    );
  });
});
