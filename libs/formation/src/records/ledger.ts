import { signingKeyFromSeed, type NodeId } from "@cluster-os/identity";
import {
  openAdmission,
  openAuditEntry,
  openEstablished,
  openRevocation,
  Roster,
  type Authority,
  type EstablishedPayload,
  type Genesis,
} from "@cluster-os/admission";
import { equalBytes, type Instant } from "@cluster-os/std";
import type { DissolutionStore } from "../merge/dissolution-store.ts";
import { RolesStore, ROLES_KEY } from "./roles-store.ts";
import { JOIN_KEY_KEY, JoinKeyStore } from "../admission/join-key-store.ts";
import { KeyRingStore } from "../keyring/keyring-store.ts";
import type { NodeStore } from "../state.ts";

/** A signed cluster record and the key under which it is gossiped. */
export interface Statement {
  readonly key: string;
  readonly bytes: Uint8Array;
}

/** The version of records that are never updated. */
const ONLY_VERSION = 1;

/** Verifies and stores the cluster's signed records, and derives the roster from them. */
export class Ledger {
  readonly genesis: Genesis;
  readonly roster: Roster;
  readonly roles: RolesStore;
  readonly joinKey: JoinKeyStore;
  readonly ring: KeyRingStore;
  readonly dissolutions: DissolutionStore;
  readonly #authority: Authority;
  readonly #store: NodeStore;
  /** The verified records, so that repeats in gossip need no signature check. */
  readonly #verified = new Map<string, { readonly bytes: Uint8Array; readonly version: number }>();
  #established: EstablishedPayload | undefined;

  constructor(genesis: Genesis, store: NodeStore, dissolutions: DissolutionStore) {
    this.genesis = genesis;
    this.roster = new Roster(genesis);
    this.#authority = { clusterId: genesis.clusterId, authorityKey: genesis.payload.authorityKey };
    this.#store = store;
    this.dissolutions = dissolutions;
    this.roles = new RolesStore(this.#authority, store);
    this.joinKey = new JoinKeyStore(this.#authority, store);
    this.ring = new KeyRingStore(this.#authority, store);
    for (const record of store.state.admissions) this.roster.learnAdmission(record);
    for (const record of store.state.revocations) this.roster.learnRevocation(record);
  }

  /**
   * Whether to accept an admission record from the node that it admits. A revoked node may have had the
   * authority key and could admit itself under a new identity, so after the first revocation only members may
   * deliver admissions. Before that, a node can rejoin even if all members that it knew were replaced while
   * it was offline.
   */
  get believesNewcomers(): boolean {
    return this.roster.revocationCount === 0;
  }

  /**
   * Whether a join key no longer admits nodes without approval, because a revoked node knew it or it was
   * rotated.
   */
  isRetired(joinKeyId: string): boolean {
    return this.roster.isRetired(joinKeyId) || (this.joinKey.current?.retired.includes(joinKeyId) ?? false);
  }

  get established(): EstablishedPayload | undefined {
    const record = this.#store.state.established;
    if (record) this.#established ??= openEstablished(record, this.#authority).payload;
    return this.#established;
  }

  /** The current control-plane servers. */
  get servers(): readonly NodeId[] {
    return this.roles.current?.servers ?? this.genesis.payload.servers;
  }

  /** Whether this cluster has merged into another. */
  get hasMerged(): boolean {
    return this.dissolutions.of(this.genesis.clusterId) !== undefined;
  }

  /**
   * Adds a record and returns its version, or undefined for an unknown key. Throws a RecordError, CodecError
   * or AdmissionError if it is invalid. Records from gossip are on disk by `persistBy`.
   */
  learn(statement: Statement, persistBy: Instant): number | undefined {
    const learnt = this.#verified.get(statement.key);
    if (learnt && equalBytes(learnt.bytes, statement.bytes)) return learnt.version;
    const version = this.#take(statement, persistBy);
    if (version !== undefined) this.#verified.set(statement.key, { bytes: statement.bytes, version });
    return version;
  }

  /** Whether a seed belongs to the authority key in the genesis record. */
  isAuthoritySeed(seed: Uint8Array): boolean {
    return equalBytes(signingKeyFromSeed(seed).publicKey, this.#authority.authorityKey);
  }

  /** Like {@link learn}, for a revocation that comes without its gossip key. */
  learnRevocation(bytes: Uint8Array, persistBy: Instant): void {
    const { nodeId } = openRevocation(bytes, this.#authority).payload;
    this.learn({ key: revocationKey(nodeId), bytes }, persistBy);
  }

  /** Lists all known records, for gossip. */
  statements(): readonly Statement[] {
    const { established, roles, joinKey, auditHead } = this.#store.state;
    const { admissions, revocations } = this.roster.records();
    const ringRecord = this.ring.ring.newestRecord?.bytes;
    return [
      ...admissions.map((bytes) => ({
        key: admissionKey(openAdmission(bytes, this.#authority).payload.nodeId),
        bytes,
      })),
      ...revocations.map((bytes) => ({
        key: revocationKey(openRevocation(bytes, this.#authority).payload.nodeId),
        bytes,
      })),
      ...(established ? [{ key: ESTABLISHED_KEY, bytes: established }] : []),
      ...(roles ? [{ key: ROLES_KEY, bytes: roles }] : []),
      ...(auditHead ? [{ key: AUDIT_HEAD_KEY, bytes: auditHead }] : []),
      ...(joinKey ? [{ key: JOIN_KEY_KEY, bytes: joinKey }] : []),
      ...this.dissolutions.all.map(({ clusterId, bytes }) => ({ key: dissolutionKey(clusterId), bytes })),
      ...(ringRecord ? [{ key: RING_KEY_KEY, bytes: ringRecord }] : []),
    ];
  }

  #learnAuditHead(bytes: Uint8Array): number {
    const { sequence } = openAuditEntry(bytes, this.#authority).payload;
    const { auditHead } = this.#store.state;
    const known = auditHead ? openAuditEntry(auditHead, this.#authority).payload.sequence : 0;
    if (sequence > known) this.#store.change({ auditHead: bytes });
    return sequence;
  }

  #takeDissolution(clusterId: string, bytes: Uint8Array, persistBy: Instant): boolean {
    const isOwn = clusterId === this.genesis.clusterId;
    return this.dissolutions.learn(clusterId, bytes, { isOwn, persistBy });
  }

  #take({ key, bytes }: Statement, persistBy: Instant): number | undefined {
    const [kind, subject] = splitKey(key);
    switch (kind) {
      case "admission":
        if (openAdmission(bytes, this.#authority).payload.nodeId !== subject) return undefined;
        if (this.roster.learnAdmission(bytes)) {
          this.#store.changeLazily({ admissions: [...this.#store.state.admissions, bytes] }, persistBy);
        }
        return ONLY_VERSION;
      case "revocation":
        if (openRevocation(bytes, this.#authority).payload.nodeId !== subject) return undefined;
        if (this.roster.learnRevocation(bytes)) {
          this.#store.changeLazily({ revocations: [...this.#store.state.revocations, bytes] }, persistBy);
        }
        return ONLY_VERSION;
      case "established":
        openEstablished(bytes, this.#authority);
        if (!this.#store.state.established) this.#store.change({ established: bytes });
        return ONLY_VERSION;
      case "dissolution":
        return this.#takeDissolution(subject, bytes, persistBy) ? ONLY_VERSION : undefined;
      case ROLES_KEY:
        return this.roles.learn(bytes);
      case JOIN_KEY_KEY:
        return this.joinKey.learn(bytes);
      case RING_KEY_KEY:
        return this.ring.learn(bytes);
      case AUDIT_HEAD_KEY:
        return this.#learnAuditHead(bytes);
      default:
        return undefined;
    }
  }
}

export const ESTABLISHED_KEY = "established";
/** The record of the newest gossip key. The key itself is not gossiped. */
export const RING_KEY_KEY = "ring-key";

/** The newest entry of the audit log. It lets any member detect that the log in the API was truncated. */
export const AUDIT_HEAD_KEY = "audit-head";

export function admissionKey(nodeId: NodeId): string {
  return `admission/${nodeId}`;
}

export function revocationKey(nodeId: NodeId): string {
  return `revocation/${nodeId}`;
}

/** The cluster that absorbed another also gossips its dissolution record, to notify members that return late. */
export function dissolutionKey(clusterId: string): string {
  return `dissolution/${clusterId}`;
}

function splitKey(key: string): readonly [string, string] {
  const slash = key.indexOf("/");
  return slash < 0 ? [key, ""] : [key.slice(0, slash), key.slice(slash + 1)];
}
