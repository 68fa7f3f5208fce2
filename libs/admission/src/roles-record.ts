import { NodeId, signRecord, type OpenRecord, type RecordType, type SigningKey } from "@cluster-os/identity";
import { z } from "zod";
import { ClusterId, UnixMs } from "./fields.ts";
import { openFor, type Authority } from "./authority.ts";

/**
 * The current control-plane servers. The decision is made in etcd and signed afterwards. The record delivers
 * it to nodes that cannot reach etcd, especially to a former server that returns.
 */
export const RolesPayload = z.object({
  clusterId: ClusterId,
  /** The roles epoch. The record with the higher epoch wins. Epoch 0 is the established record. */
  epoch: z.int().min(1),
  servers: z
    .array(NodeId)
    .min(1)
    .max(9)
    .refine((servers) => new Set(servers).size === servers.length, "a server is listed once"),
  /** Taken from etcd, so that all servers sign identical bytes for this decision. */
  decidedAt: UnixMs,
});
export type RolesPayload = z.infer<typeof RolesPayload>;

/** The decision in etcd that the record publishes. */
export type RolesDecision = Omit<RolesPayload, "clusterId" | "servers"> & {
  readonly servers: readonly NodeId[];
};

/**
 * The number of roles epochs per restore generation. A recovery skips to the next generation, above any epoch
 * that servers presumed dead may still decide among themselves.
 */
export const EPOCHS_PER_GENERATION = 1_000_000;

/** Returns the restore generation of a roles epoch: how often the control plane was recovered before it. */
export function generationOf(epoch: number): number {
  return Math.floor(epoch / EPOCHS_PER_GENERATION);
}

/** Returns the first epoch of the next restore generation. */
export function nextGeneration(epoch: number): number {
  return (generationOf(epoch) + 1) * EPOCHS_PER_GENERATION;
}

const ROLES: RecordType<RolesPayload> = { name: "roles", version: 1, payload: RolesPayload };

export function signRoles(payload: RolesPayload, authority: SigningKey): Uint8Array {
  return signRecord(ROLES, payload, authority);
}

/** Throws a RecordError or an AdmissionError. */
export function openRoles(bytes: Uint8Array, authority: Authority): OpenRecord<RolesPayload> {
  return openFor(ROLES, bytes, authority);
}
