import { createHash } from "node:crypto";
import {
  CodecError,
  NodeId,
  RecordError,
  signRecord,
  type OpenRecord,
  type RecordType,
  type SigningKey,
} from "@cluster-os/identity";
import { equalBytes } from "@cluster-os/std";
import { z } from "zod";
import { AdmissionError } from "./errors.ts";
import { Bytes32, ClusterId, JoinKeyId, NodeIndex, UnixMs } from "./fields.ts";
import type { Genesis } from "./genesis.ts";
import { openFor, type Authority } from "./authority.ts";

/** The roles epoch that was current at the event, or that the event starts. */
const RolesEpoch = z.int().min(0);

/** Callers must truncate a longer cause. */
export const CAUSE_MAX_LENGTH = 400;

/** A decision about the cluster's members or keys. */
export const AuditEvent = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("genesis"), founders: z.array(NodeId), servers: z.array(NodeId) }),
  z.object({ kind: z.literal("admission"), nodeId: NodeId, index: NodeIndex }),
  z.object({ kind: z.literal("revocation"), nodeId: NodeId, wasServer: z.boolean() }),
  z.object({
    kind: z.literal("roles"),
    epoch: RolesEpoch,
    servers: z.array(NodeId),
    /** A readable description of the decision and its reason. */
    cause: z.string().max(CAUSE_MAX_LENGTH).optional(),
  }),
  /** A server sent the authority key to a node that is being promoted. */
  z.object({ kind: z.literal("authority"), nodeId: NodeId, epoch: RolesEpoch }),
  /** A server allowed another one to become a worker, or to archive its old control-plane data. */
  z.object({
    kind: z.literal("step-down"),
    nodeId: NodeId,
    epoch: RolesEpoch,
    wish: z.enum(["demote", "set-aside"]),
  }),
  /** An unreachable former server was removed from etcd and Kubernetes. */
  z.object({ kind: z.literal("removal"), name: z.string().max(63), epoch: RolesEpoch }),
  /** A server renewed its Kubernetes and etcd certificates. */
  z.object({ kind: z.literal("renewal"), nodeId: NodeId, at: UnixMs }),
  /** A node changed to another Kubernetes version. */
  z.object({ kind: z.literal("upgrade"), nodeId: NodeId, version: z.string().max(40) }),
  /** Another cluster merged into this one, and its nodes join. */
  z.object({ kind: z.literal("merger"), clusterId: ClusterId, into: ClusterId }),
  z.object({ kind: z.literal("join-key"), sequence: z.int().min(1), id: JoinKeyId }),
  z.object({ kind: z.literal("ring-key"), id: z.int().min(1) }),
]);
export type AuditEvent = z.infer<typeof AuditEvent>;

/** One log entry. Each contains the hash of the previous one, so that removals and changes are detectable. */
export const AuditPayload = z.object({
  clusterId: ClusterId,
  /** Starts at 1 and has no gaps. */
  sequence: z.int().min(1),
  /** The SHA-256 of the previous signed entry, or of the genesis record for the first entry. */
  previous: Bytes32,
  /** The time of the decision, as far as it is known. */
  at: UnixMs,
  /** A readable description of the entry's author and requester. */
  by: z.string().max(200),
  event: AuditEvent,
});
export type AuditPayload = z.infer<typeof AuditPayload>;

const AUDIT: RecordType<AuditPayload> = { name: "audit", version: 1, payload: AuditPayload };

export function signAuditEntry(payload: AuditPayload, authority: SigningKey): Uint8Array {
  return signRecord(AUDIT, payload, authority);
}

/** Throws a RecordError or an AdmissionError. */
export function openAuditEntry(bytes: Uint8Array, authority: Authority): OpenRecord<AuditPayload> {
  return openFor(AUDIT, bytes, authority);
}

/** Returns the hash that the next entry stores in `previous`. */
export function auditHash(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash("sha256").update(bytes).digest());
}

/** Returns the deduplication key of an event. The log has one entry per key. */
export function auditSubject(event: AuditEvent): string {
  switch (event.kind) {
    case "genesis":
      return event.kind;
    case "admission":
    case "revocation":
      return `${event.kind} ${event.nodeId}`;
    case "roles":
      return `${event.kind} ${event.epoch}`;
    case "authority":
      return `${event.kind} ${event.nodeId} ${event.epoch}`;
    case "step-down":
      return `${event.kind} ${event.nodeId} ${event.epoch} ${event.wish}`;
    case "removal":
      return `${event.kind} ${event.name} ${event.epoch}`;
    case "renewal":
      return `${event.kind} ${event.nodeId} ${event.at}`;
    case "upgrade":
      return `${event.kind} ${event.nodeId} ${event.version}`;
    case "merger":
      return `${event.kind} ${event.clusterId}`;
    case "join-key":
      return `${event.kind} ${event.sequence}`;
    case "ring-key":
      return `${event.kind} ${event.id}`;
    default:
      return event satisfies never;
  }
}

/** The result of verifying the log. */
export type AuditVerification =
  | { readonly isWhole: true; readonly entries: readonly AuditPayload[] }
  /** `brokenAt` is the sequence number of the first invalid or missing entry. */
  | {
      readonly isWhole: false;
      readonly entries: readonly AuditPayload[];
      readonly brokenAt: number;
      readonly reason: string;
    };

/**
 * Verifies a log from its start. `entries[0]` must be entry 1, and undefined marks a missing entry. `head` is
 * the newest entry known through gossip: a log that ends before it was truncated.
 */
export function verifyAudit(
  genesis: Genesis,
  entries: readonly (Uint8Array | undefined)[],
  head?: Uint8Array,
): AuditVerification {
  const authority = { clusterId: genesis.clusterId, authorityKey: genesis.payload.authorityKey };
  const read: AuditPayload[] = [];
  const broken = (reason: string): AuditVerification => ({
    isWhole: false,
    entries: read,
    brokenAt: read.length + 1,
    reason,
  });
  let previous = genesis.bytes;
  for (const bytes of entries) {
    if (!bytes) return broken("it is missing");
    const payload = open(bytes, authority);
    if (typeof payload === "string") return broken(payload);
    if (payload.sequence !== read.length + 1) return broken(`it claims to be entry ${payload.sequence}`);
    if (!equalBytes(payload.previous, auditHash(previous)))
      return broken("it does not link to the previous entry");
    read.push(payload);
    previous = bytes;
  }
  return verifyHead(head, authority, entries, read, broken);
}

/**
 * Whether a node was ever a control-plane server, and so may have copies of the root keys. If the log is
 * broken, this is true for every node.
 */
export function mayHaveBeenServer(nodeId: NodeId, genesis: Genesis, log: AuditVerification): boolean {
  if (!log.isWhole || genesis.payload.servers.includes(nodeId)) return true;
  return log.entries.some(
    ({ event }) =>
      (event.kind === "roles" && event.servers.includes(nodeId)) ||
      (event.kind === "authority" && event.nodeId === nodeId),
  );
}

function verifyHead(
  head: Uint8Array | undefined,
  authority: Authority,
  entries: readonly (Uint8Array | undefined)[],
  read: readonly AuditPayload[],
  broken: (reason: string) => AuditVerification,
): AuditVerification {
  const newest = head && open(head, authority);
  if (head && newest !== undefined && typeof newest !== "string") {
    const stored = entries[newest.sequence - 1];
    if (!stored) return broken(`the log ends here, but the members know of entry ${newest.sequence}`);
    if (!equalBytes(stored, head)) {
      const reason = "the members have a different entry with this number";
      return {
        isWhole: false,
        entries: read.slice(0, newest.sequence - 1),
        brokenAt: newest.sequence,
        reason,
      };
    }
  }
  return { isWhole: true, entries: read };
}

function open(bytes: Uint8Array, authority: Authority): AuditPayload | string {
  try {
    return openAuditEntry(bytes, authority).payload;
  } catch (error) {
    const isRejection = [RecordError, CodecError, AdmissionError].some((type) => error instanceof type);
    if (!isRejection) throw error;
    return `it failed verification: ${(error as Error).message}`;
  }
}
