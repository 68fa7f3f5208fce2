/**
 * Evaluates any ruleset, as printed by `nft --json list ruleset`, for one packet without the kernel. If the outcome depends on
 * a match that is not supported here, the result is "unknown" and never a guess.
 */
import { matches, type Packet } from "./packet.ts";

export type FilterDecision = "accept" | "drop" | "unknown";

interface TableRef {
  readonly family: string;
  readonly table: string;
}
interface ChainEntry extends TableRef {
  readonly name: string;
  readonly hook?: string;
  readonly prio?: number;
  readonly policy?: string;
  readonly type?: string;
}
interface RuleEntry extends TableRef {
  readonly chain: string;
  readonly comment?: string;
  readonly expr?: readonly Readonly<Record<string, unknown>>[];
}

/** The result of an evaluation. `judgement` is the decision for the packet. */
export interface Verdict {
  readonly judgement: FilterDecision;
  /** The table that drops the packet or could not be evaluated, such as "inet filter". */
  readonly table?: string;
}

const FAMILIES = { ip: ["inet", "ip"], ip6: ["inet", "ip6"] } as const;
const DROPS = new Set(["drop", "reject"]);

/** Evaluates the ruleset for `packet`. It skips the tables for which `isIgnored` returns true. */
export function evaluateRuleset(
  json: string,
  packet: Packet,
  isIgnored: (table: TableRef) => boolean = () => false,
): Verdict {
  const { nftables = [] } = JSON.parse(json) as { nftables?: readonly Readonly<Record<string, unknown>>[] };
  const families: readonly string[] = FAMILIES[packet.source.includes(":") ? "ip6" : "ip"];
  const all = <T extends TableRef>(kind: string): readonly T[] =>
    nftables
      .flatMap((entry) => (kind in entry ? [entry[kind] as T] : []))
      .filter((ref) => families.includes(ref.family) && !isIgnored(ref));
  const context = {
    chains: all<ChainEntry>("chain"),
    rules: all<RuleEntry>("rule"),
    sets: setsOf(nftables),
    packet,
  };
  let undecided: Verdict | undefined;
  for (const chain of context.chains.filter(({ hook, type }) => hook === packet.hook && type === "filter")) {
    const outcome = walk(context, chain, 0);
    const judgement = outcome === "return" ? (chain.policy === "drop" ? "drop" : "accept") : outcome;
    const table = `${chain.family} ${chain.table}`;
    if (judgement === "drop") return { judgement, table };
    if (judgement === "unknown") undecided ??= { judgement, table };
  }
  return undecided ?? { judgement: "accept" };
}

interface Context {
  readonly chains: readonly ChainEntry[];
  readonly rules: readonly RuleEntry[];
  readonly sets: ReadonlyMap<string, unknown>;
  readonly packet: Packet;
}

type Outcome = FilterDecision | "return";
const MAX_JUMP_DEPTH = 16; // NFT_JUMP_STACK_SIZE

/** Evaluates a chain. A rule that may or may not match makes the outcome unknown if it could change it. */
function walk(context: Context, chain: ChainEntry, depth: number): Outcome {
  const possibleOutcomes = new Set<Outcome>();
  const rules = context.rules.filter(
    (rule) => rule.chain === chain.name && rule.table === chain.table && rule.family === chain.family,
  );
  for (const { expr = [] } of rules) {
    const isMatch = matchesAll(context, expr, chain);
    if (isMatch === false) continue;
    const outcome = outcomeOf(context, expr, chain, depth);
    if (outcome === undefined) continue;
    if (isMatch === true) return settle(possibleOutcomes, outcome);
    possibleOutcomes.add(outcome);
  }
  return settle(possibleOutcomes, "return");
}

/** Returns the certain outcome, or "unknown" if a possible earlier outcome differs from it. */
function settle(possible: ReadonlySet<Outcome>, certain: Outcome): Outcome {
  return [...possible].every((outcome) => outcome === certain) ? certain : "unknown";
}

function matchesAll(
  { packet, sets }: Context,
  expr: readonly Readonly<Record<string, unknown>>[],
  ref: TableRef,
): boolean | undefined {
  let isCertain = true;
  for (const statement of expr) {
    if ("xt" in statement && !isTarget(statement["xt"])) isCertain = false;
    if (!("match" in statement)) continue;
    const { op, left, right } = statement["match"] as { op: string; left: unknown; right: unknown };
    const isMatch = matches(packet, op, left, resolve(right, sets, ref));
    if (isMatch === false) return false;
    if (isMatch === undefined) isCertain = false;
  }
  return isCertain ? true : undefined;
}

/** Returns the outcome of a matching rule, or undefined if evaluation continues with the next rule. */
function outcomeOf(
  context: Context,
  expr: readonly Readonly<Record<string, unknown>>[],
  chain: ChainEntry,
  depth: number,
): Outcome | undefined {
  for (const statement of expr) {
    const [keyword = ""] = Object.keys(statement);
    if (keyword === "accept") return "accept";
    if (DROPS.has(keyword)) return "drop";
    if (keyword === "return") return "return";
    if (keyword === "queue") return "unknown";
    if (keyword === "vmap") return outcomeOfMap(context, statement[keyword] as VerdictMap, chain, depth);
    if (keyword === "xt" && isTarget(statement["xt"]))
      return JSON.stringify(statement["xt"]).includes("REJECT") ? "drop" : undefined;
    if (keyword !== "jump" && keyword !== "goto") continue;
    const { target } = statement[keyword] as { target: string };
    const next = context.chains.find(
      ({ name, table, family }) => name === target && table === chain.table && family === chain.family,
    );
    const outcome =
      next === undefined || depth >= MAX_JUMP_DEPTH ? "unknown" : walk(context, next, depth + 1);
    if (outcome !== "return") return outcome;
    if (keyword === "goto") return "return";
  }
  return undefined;
}

interface VerdictMap {
  readonly key: unknown;
  /** The name of a map, or its entries. */
  readonly data:
    string | { readonly set: readonly (readonly [unknown, Readonly<Record<string, unknown>>])[] };
}

/** Evaluates an inline verdict map, such as `ct state vmap { established : accept }`. */
function outcomeOfMap(
  context: Context,
  { key, data }: VerdictMap,
  chain: ChainEntry,
  depth: number,
): Outcome | undefined {
  if (typeof data === "string") return "unknown";
  for (const [value, verdict] of data.set) {
    const isMatch = matches(context.packet, "==", key, value);
    if (isMatch === undefined) return "unknown";
    if (isMatch) return outcomeOf(context, [verdict], chain, depth);
  }
  return undefined;
}

function isTarget(xt: unknown): boolean {
  return typeof xt === "object" && xt !== null && (xt as { type?: unknown }).type === "target";
}

/** Indexes the named sets by family, table and name, such as "inet filter @ports". */
function setsOf(entries: readonly Readonly<Record<string, unknown>>[]): ReadonlyMap<string, unknown> {
  return new Map(
    entries.flatMap((entry) => {
      const set = entry["set"] as (TableRef & { name: string; elem?: readonly unknown[] }) | undefined;
      return set ? [[`${set.family} ${set.table} @${set.name}`, { set: set.elem ?? [] }] as const] : [];
    }),
  );
}

function resolve(right: unknown, sets: ReadonlyMap<string, unknown>, { family, table }: TableRef): unknown {
  if (typeof right !== "string" || !right.startsWith("@")) return right;
  return sets.get(`${family} ${table} ${right}`);
}
