import { describeRule } from "./describe.ts";
import { mergeSiblingNetworks } from "./merge-networks.ts";
import type { Rule, Ruleset, Value } from "./ruleset.ts";

/** A rule to add or to remove. */
export interface Difference {
  readonly change: "add" | "remove";
  readonly chain: string;
  readonly rule: string;
}

/**
 * Lists the changes that would turn the observed table into the desired one. Undefined means that there is no table. A rule
 * that has moved is reported as removed and added, because order matters.
 */
export function differences(
  observed: Ruleset | undefined,
  desired: Ruleset | undefined,
): readonly Difference[] {
  const [present, planned] = [observed ?? EMPTY, desired ?? EMPTY];
  const names = [...new Set([...present.chains, ...planned.chains].map(({ name }) => name))];
  const settings = present.chains.flatMap(({ name, foreignSettings }) =>
    [present.hasFlags && "table flags", foreignSettings].flatMap((rule) =>
      rule === undefined ? [] : [{ change: "remove", chain: name, rule } as const],
    ),
  );
  return [
    ...settings,
    ...names.flatMap((name) => compareChain(name, rulesOf(present, name), rulesOf(planned, name))),
  ];
}

/** Returns whether two tables have the same chains, settings and rule counts, whatever the rules contain. */
export function isSameOutline(left: Ruleset | undefined, right: Ruleset | undefined): boolean {
  return canonical(left, () => "") === canonical(right, () => "");
}

/** Returns whether two tables have equivalent rules and settings. It ignores counter values. */
export function isSameRuleset(left: Ruleset | undefined, right: Ruleset | undefined): boolean {
  return canonical(left) === canonical(right);
}

const EMPTY: Ruleset = { chains: [] };

function compareChain(
  chain: string,
  present: readonly Rule[],
  planned: readonly Rule[],
): readonly Difference[] {
  const [presentKeys, plannedKeys] = [present.map(key), planned.map(key)];
  if (presentKeys.join("\n") === plannedKeys.join("\n")) return [];
  const common = longestCommon(presentKeys, plannedKeys);
  const removed = present.filter((_, at) => !common.some(([left]) => left === at));
  const added = planned.filter((_, at) => !common.some(([, right]) => right === at));
  return [
    ...removed.map((rule) => ({ change: "remove", chain, rule: describeRule(rule) }) as const),
    ...added.map((rule) => ({ change: "add", chain, rule: describeRule(rule) }) as const),
  ];
}

/** Returns the index pairs of a longest common subsequence. */
function longestCommon(
  left: readonly string[],
  right: readonly string[],
): readonly (readonly [number, number])[] {
  const lengths = Array.from({ length: left.length + 1 }, () => new Array<number>(right.length + 1).fill(0));
  const lengthAt = (row: number, column: number): number => lengths[row]?.[column] ?? 0;
  for (let row = left.length - 1; row >= 0; row -= 1) {
    for (let column = right.length - 1; column >= 0; column -= 1) {
      const isSame = left[row] === right[column];
      const length = isSame
        ? lengthAt(row + 1, column + 1) + 1
        : Math.max(lengthAt(row + 1, column), lengthAt(row, column + 1));
      (lengths[row] as number[])[column] = length;
    }
  }
  const pairs: [number, number][] = [];
  for (let row = 0, column = 0; row < left.length && column < right.length;) {
    if (left[row] === right[column]) pairs.push([row++, column++]);
    else if (lengthAt(row + 1, column) >= lengthAt(row, column + 1)) row += 1;
    else column += 1;
  }
  return pairs;
}

function rulesOf(ruleset: Ruleset, name: string): readonly Rule[] {
  return ruleset.chains.find((chain) => chain.name === name)?.rules ?? [];
}

function canonical(ruleset: Ruleset | undefined, keyOf: (rule: Rule) => string = key): string {
  if (!ruleset) return "none";
  const chains = ruleset.chains.map(({ name, type, hook, foreignSettings, rules }) => [
    name,
    type,
    hook,
    foreignSettings,
    ...rules.map(keyOf),
  ]);
  return JSON.stringify([
    ruleset.hasFlags,
    chains.sort(([left = ""], [right = ""]) => (left < right ? -1 : 1)),
  ]);
}

/** Returns a comparison key for a rule. It ignores the order of set elements and the values of counters. */
function key({ comment, expr }: Rule): string {
  return JSON.stringify([comment, expr.map(normalise)]);
}

function normalise(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalise);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([name, member]): [string, unknown] => {
    if (name === "counter") return [name, null];
    if (name === "set" && Array.isArray(member)) {
      return [
        name,
        mergeSiblingNetworks(member as Value[])
          .map((entry) => JSON.stringify(normalise(entry)))
          .sort(),
      ];
    }
    return [name, normalise(member)];
  });
  return Object.fromEntries(entries.sort(([left], [right]) => (left < right ? -1 : 1)));
}
