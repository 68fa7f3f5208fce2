import { createHash } from "node:crypto";
import { compareBytes, compareText, equalBytes } from "@cluster-os/std";
import type { RecordDigest } from "../wire/message.ts";
import type { ClusterRecord, MembershipOptions } from "../protocol.ts";

/** Every member stores every record, so the size is limited to 1 MiB. */
const RECORD_LIMIT_BYTES = 2 ** 20;
const HASH_BYTES = 8;

/** The result of receiving a record: the new record, "known" if it is not newer, or "rejected" if it is invalid. */
export type RecordOutcome = ClusterRecord | "known" | "rejected";

/** Stores one signed cluster record per key. The highest version wins, then the greater byte string. */
export class RecordStore {
  readonly #verify: MembershipOptions["verifyFact"];
  readonly #records = new Map<string, ClusterRecord>();
  readonly #digests = new Map<string, RecordDigest>();
  #sorted: readonly RecordDigest[] | undefined;

  constructor(verify: MembershipOptions["verifyFact"]) {
    this.#verify = verify;
  }

  get all(): ReadonlyMap<string, ClusterRecord> {
    return this.#records;
  }

  learn(key: string, bytes: Uint8Array): RecordOutcome {
    const current = this.#records.get(key);
    if (current && equalBytes(current.bytes, bytes)) return "known";
    const verified = bytes.length <= RECORD_LIMIT_BYTES ? this.#verify(key, bytes) : undefined;
    if (!verified) return "rejected";
    const record: ClusterRecord = { version: verified.version, bytes };
    if (current && compareRecords(record, current) <= 0) return "known";
    this.#records.set(key, record);
    this.#digests.set(key, { key, version: record.version, hash: shortHash(bytes) });
    this.#sorted = undefined;
    return record;
  }

  /** Returns the digests sorted by key. The array is cached until a record changes. */
  digests(): readonly RecordDigest[] {
    this.#sorted ??= [...this.#digests.values()].sort((left, right) => compareText(left.key, right.key));
    return this.#sorted;
  }

  /**
   * Returns the keys that another node lacks and those that this node lacks. Different records of one version
   * are in both.
   */
  compare(others: readonly RecordDigest[]): {
    readonly give: readonly string[];
    readonly want: readonly string[];
  } {
    const theirs = new Map(others.map((digest) => [digest.key, digest]));
    const give = this.digests().filter((own) => isLacked(own, theirs.get(own.key)));
    const want = others.filter((other) => isLacked(other, this.#digests.get(other.key)));
    return { give: give.map(({ key }) => key), want: want.map(({ key }) => key) };
  }
}

function isLacked(offered: RecordDigest, current: RecordDigest | undefined): boolean {
  if (!current || offered.version !== current.version)
    return offered.version > (current?.version ?? -Infinity);
  return !equalBytes(offered.hash, current.hash);
}

function compareRecords(left: ClusterRecord, right: ClusterRecord): number {
  return left.version - right.version || compareBytes(left.bytes, right.bytes);
}

function shortHash(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash("sha256").update(bytes).digest().subarray(0, HASH_BYTES));
}
