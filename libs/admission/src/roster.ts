import type { NodeId, OpenRecord } from "@cluster-os/identity";
import { compareBytes, compareText } from "@cluster-os/std";
import type { Genesis } from "./genesis.ts";
import { openAdmission, openRevocation, type AdmissionPayload, type RevocationPayload } from "./records.ts";
import type { Authority } from "./authority.ts";

export interface RosterEntry {
  readonly nodeId: NodeId;
  readonly index: number;
  readonly isFounder: boolean;
}

/**
 * The members and their indexes, derived from the initial members and from signed records. The result depends only
 * on the set of records, not on their order or repetition.
 *
 * Nodes and indexes map one to one. Servers that allocate through etcd never create conflicting records. If
 * records do conflict, initial members win, then the earlier record, then the lower node ID. The others are listed
 * in {@link conflicts}.
 *
 * A revocation overrides every admission. A revoked node never returns, but its index may be reused. Of two
 * revocations of one node, the greater byte string wins, as in gossip.
 */
export class Roster {
  readonly #initialMembers: ReadonlyMap<NodeId, number>;
  readonly #authority: Authority;
  readonly #admissions = new Map<string, OpenRecord<AdmissionPayload>>();
  readonly #revocations = new Map<NodeId, OpenRecord<RevocationPayload>>();
  #indexes = new Map<NodeId, number>();
  #nodes = new Map<number, NodeId>();
  #conflicts: AdmissionPayload[] = [];

  constructor(genesis: Genesis) {
    this.#initialMembers = new Map(genesis.payload.founders.map(({ nodeId, index }) => [nodeId, index]));
    this.#authority = { clusterId: genesis.clusterId, authorityKey: genesis.payload.authorityKey };
    this.#resolve();
  }

  /**
   * Adds an admission record and returns whether it was new. Throws a RecordError or AdmissionError if it is
   * invalid.
   */
  learnAdmission(bytes: Uint8Array): boolean {
    const record = openAdmission(bytes, this.#authority);
    const { nodeId, index } = record.payload;
    const name = `${nodeId} ${index} ${record.payload.admittedAt}`;
    if (this.#admissions.has(name)) return false;
    this.#admissions.set(name, record);
    const isFree = !this.#indexes.has(nodeId) && !this.#nodes.has(index) && !this.#revocations.has(nodeId);
    // A record that conflicts with no current entry cannot change the other entries.
    if (isFree) this.#assign(nodeId, index);
    else this.#resolve();
    return true;
  }

  /** Adds a revocation record and returns whether it was new. Throws like {@link learnAdmission}. */
  learnRevocation(bytes: Uint8Array): boolean {
    const record = openRevocation(bytes, this.#authority);
    const { nodeId } = record.payload;
    const known = this.#revocations.get(nodeId);
    if (known && compareBytes(record.bytes, known.bytes) <= 0) return false;
    this.#revocations.set(nodeId, record);
    if (known) return true;
    this.#resolve();
    return true;
  }

  /** Grows with every new admission record and every newly revoked node. */
  get revision(): number {
    return this.#admissions.size + this.#revocations.size;
  }

  isAdmitted(nodeId: NodeId): boolean {
    return this.#indexes.has(nodeId);
  }

  isFounder(nodeId: NodeId): boolean {
    return this.#initialMembers.has(nodeId);
  }

  isRevoked(nodeId: NodeId): boolean {
    return this.#revocations.has(nodeId);
  }

  /** Returns the effective revocation record of a node. */
  revocationOf(nodeId: NodeId): Uint8Array | undefined {
    return this.#revocations.get(nodeId)?.bytes;
  }

  /** Lists all revoked nodes, including those that only requested to join. */
  revoked(): readonly RevocationPayload[] {
    return [...this.#revocations.values()].map(({ payload }) => payload);
  }

  /** Whether a revoked node knew this join key. If so, it no longer admits nodes without approval. */
  isRetired(joinKeyId: string): boolean {
    return this.revoked().some(({ retiredJoinKeys }) => retiredJoinKeys.includes(joinKeyId));
  }

  /** How many nodes were ever revoked. */
  get revocationCount(): number {
    return this.#revocations.size;
  }

  indexOf(nodeId: NodeId): number | undefined {
    return this.#indexes.get(nodeId);
  }

  nodeAt(index: number): NodeId | undefined {
    return this.#nodes.get(index);
  }

  /** Lists the admitted nodes, ordered by index. */
  entries(): readonly RosterEntry[] {
    return [...this.#nodes]
      .sort(([left], [right]) => left - right)
      .map(([index, nodeId]) => ({ nodeId, index, isFounder: this.isFounder(nodeId) }));
  }

  /** Lists all valid admission records, including those of nodes that were later revoked. */
  admissions(): readonly AdmissionPayload[] {
    return this.#ordered().map(({ payload }) => payload);
  }

  /** Lists validly signed records that were rejected because they conflict with others. */
  conflicts(): readonly AdmissionPayload[] {
    return this.#conflicts;
  }

  /** Returns the effective admission record of a node. Initial members have none. */
  admissionOf(nodeId: NodeId): Uint8Array | undefined {
    const index = this.#indexes.get(nodeId);
    return this.#ordered().find(({ payload }) => payload.nodeId === nodeId && payload.index === index)?.bytes;
  }

  /** Returns the signed records for storage. Adding them to a new roster restores this one. */
  records(): { readonly admissions: readonly Uint8Array[]; readonly revocations: readonly Uint8Array[] } {
    return {
      admissions: this.#ordered().map(({ bytes }) => bytes),
      revocations: [...this.#revocations.values()].map(({ bytes }) => bytes),
    };
  }

  #resolve(): void {
    this.#indexes = new Map();
    this.#nodes = new Map();
    this.#conflicts = [];
    for (const [nodeId, index] of this.#initialMembers)
      if (!this.#revocations.has(nodeId)) this.#assign(nodeId, index);
    for (const { payload } of this.#ordered()) {
      if (this.#revocations.has(payload.nodeId)) continue;
      const isSame = this.#indexes.get(payload.nodeId) === payload.index;
      if (isSame) continue;
      if (this.#indexes.has(payload.nodeId) || this.#nodes.has(payload.index)) this.#conflicts.push(payload);
      else this.#assign(payload.nodeId, payload.index);
    }
  }

  #assign(nodeId: NodeId, index: number): void {
    this.#indexes.set(nodeId, index);
    this.#nodes.set(index, nodeId);
  }

  #ordered(): OpenRecord<AdmissionPayload>[] {
    return [...this.#admissions.values()].sort(
      ({ payload: left }, { payload: right }) =>
        left.admittedAt - right.admittedAt ||
        compareText(left.nodeId, right.nodeId) ||
        left.index - right.index,
    );
  }
}
