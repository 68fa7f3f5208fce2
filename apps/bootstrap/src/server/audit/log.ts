import { auditObject, AUDIT_LABEL, NAMESPACE, readAuditObject } from "@cluster-os/api";
import {
  auditHash,
  auditSubject,
  describeAuditEvent,
  openAuditEntry,
  signAuditEntry,
  type AuditEvent,
  type Authority,
} from "@cluster-os/admission";
import type { NodeId, SigningKey } from "@cluster-os/identity";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import { createOnce } from "../kube.ts";

/** An event to append to the audit log. */
export interface AuditNote {
  readonly event: AuditEvent;
  /** Unix milliseconds. */
  readonly at: number;
  readonly by: string;
}

/** Records a node's granted request in the audit log. Idempotent, and never throws. */
export type RecordAuditEvent = (event: AuditEvent, requestedBy: NodeId) => Promise<void>;

export interface AuditLogOptions {
  readonly kube: KubeClient;
  readonly authority: Authority;
  /** The start of the hash chain. */
  readonly genesisBytes: Uint8Array;
  /** Undefined while this server has no authority key. */
  readonly signer: () => SigningKey | undefined;
  /** Gossips the newest entry to all members. */
  readonly publishHead: (entry: Uint8Array) => Promise<void>;
}

/**
 * The audit log, stored in the API: signed entries, each with the hash of its predecessor. Events that are already logged are
 * skipped, so any leader can safely replay all past decisions.
 */
export class AuditLog {
  readonly #options: AuditLogOptions;
  /** The entries that this process has read or written. */
  #entries: readonly Uint8Array[] | undefined;
  #subjects = new Set<string>();

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  /** Clears the cached entries, because another server may have appended in the meantime. */
  restart(): void {
    this.#entries = undefined;
  }

  /** Lists the signed entries in order; a missing one is undefined. */
  async list(): Promise<readonly (Uint8Array | undefined)[]> {
    const selection = { namespace: NAMESPACE, labelSelector: `${AUDIT_LABEL}=entry` };
    const { items } = await this.#options.kube.list(RESOURCES.configMap, selection);
    const entries: (Uint8Array | undefined)[] = [];
    for (const object of items) {
      const read = readAuditObject(object);
      if (read) entries[read.sequence - 1] = read.record;
    }
    return Array.from(entries);
  }

  /** Appends, in order, the events that are not in the log yet. */
  async appendMissing(notes: readonly AuditNote[]): Promise<void> {
    if (!this.#entries) await this.#read();
    for (const note of notes) {
      while (!this.#subjects.has(auditSubject(note.event))) {
        // Another server took this sequence number, possibly for the same event.
        if (!(await this.#append(note))) await this.#read();
      }
    }
  }

  async #append({ event, at, by }: AuditNote): Promise<boolean> {
    const { kube, authority, genesisBytes, signer, publishHead } = this.#options;
    const key = signer();
    const entries = this.#entries ?? [];
    if (!key) throw new Error("this server cannot write the audit log without the authority key");
    const sequence = entries.length + 1;
    const previous = auditHash(entries.at(-1) ?? genesisBytes);
    const payload = { clusterId: authority.clusterId, sequence, previous, at: Math.round(at), by, event };
    const bytes = signAuditEntry(payload, key);
    if (!(await createOnce(kube, auditObject(sequence, bytes, describeAuditEvent(event))))) return false;
    this.#entries = [...entries, bytes];
    this.#subjects.add(auditSubject(event));
    await publishHead(bytes);
    return true;
  }

  /** Loads the log. Throws if it has a gap, so that nothing is appended to a broken chain. */
  async #read(): Promise<void> {
    const entries = await this.list();
    const gap = entries.indexOf(undefined);
    if (gap >= 0)
      throw new Error(
        `entry ${gap + 1} of the audit log is missing; run \`cluster-os audit verify\` for details`,
      );
    const complete = entries as readonly Uint8Array[];
    const { authority } = this.#options;
    this.#entries = complete;
    this.#subjects = new Set(
      complete.map((bytes) => auditSubject(openAuditEntry(bytes, authority).payload.event)),
    );
  }
}
