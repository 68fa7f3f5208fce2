import { createHash } from "node:crypto";
import { compareBytes, compareText, equalBytes } from "@cluster-os/std";
import type { FactDigest } from "../wire/message.ts";
import type { Fact, MembershipOptions } from "../protocol.ts";

/** Every member stores every fact, so the size is limited to 1 MiB. */
const FACT_LIMIT_BYTES = 2 ** 20;
const HASH_BYTES = 8;

/** The result of receiving a fact: the new fact, "known" if it is not newer, or "refused" if it is invalid. */
export type FactOutcome = Fact | "known" | "refused";

/** Stores one fact (a signed cluster record) per key. The highest version wins, then the greater byte string. */
export class FactStore {
  readonly #verify: MembershipOptions["verifyFact"];
  readonly #facts = new Map<string, Fact>();
  readonly #digests = new Map<string, FactDigest>();
  #sorted: readonly FactDigest[] | undefined;

  constructor(verify: MembershipOptions["verifyFact"]) {
    this.#verify = verify;
  }

  get all(): ReadonlyMap<string, Fact> {
    return this.#facts;
  }

  learn(key: string, bytes: Uint8Array): FactOutcome {
    const current = this.#facts.get(key);
    if (current && equalBytes(current.bytes, bytes)) return "known";
    const verified = bytes.length <= FACT_LIMIT_BYTES ? this.#verify(key, bytes) : undefined;
    if (!verified) return "refused";
    const fact: Fact = { version: verified.version, bytes };
    if (current && compareFacts(fact, current) <= 0) return "known";
    this.#facts.set(key, fact);
    this.#digests.set(key, { key, version: fact.version, hash: shortHash(bytes) });
    this.#sorted = undefined;
    return fact;
  }

  /** Returns the digests sorted by key. The array is cached until a fact changes. */
  digests(): readonly FactDigest[] {
    this.#sorted ??= [...this.#digests.values()].sort((left, right) => compareText(left.key, right.key));
    return this.#sorted;
  }

  /**
   * Returns the keys that another node lacks and those that this node lacks. Different facts of one version
   * are in both.
   */
  compare(others: readonly FactDigest[]): {
    readonly give: readonly string[];
    readonly want: readonly string[];
  } {
    const theirs = new Map(others.map((digest) => [digest.key, digest]));
    const give = this.digests().filter((own) => isLacked(own, theirs.get(own.key)));
    const want = others.filter((other) => isLacked(other, this.#digests.get(other.key)));
    return { give: give.map(({ key }) => key), want: want.map(({ key }) => key) };
  }
}

function isLacked(offered: FactDigest, current: FactDigest | undefined): boolean {
  if (!current || offered.version !== current.version)
    return offered.version > (current?.version ?? -Infinity);
  return !equalBytes(offered.hash, current.hash);
}

function compareFacts(left: Fact, right: Fact): number {
  return left.version - right.version || compareBytes(left.bytes, right.bytes);
}

function shortHash(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash("sha256").update(bytes).digest().subarray(0, HASH_BYTES));
}
