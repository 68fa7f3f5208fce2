import { createHash } from "node:crypto";
import {
  isSafePublicKey,
  NodeId,
  openRecord,
  publicKeyOf,
  signRecord,
  type RecordType,
  type SigningKey,
} from "@cluster-os/identity";
import { AddressPlan } from "@cluster-os/mesh";
import type { Rng } from "@cluster-os/std";
import { z } from "zod";
import { AdmissionError } from "./errors.ts";
import { Bytes, Bytes32, NodeIndex, UnixMs } from "./fields.ts";
import { sealInitialMemberSecrets } from "./initial-member-secrets.ts";
import type { RingKey } from "./ring-key-record.ts";

/** An initial member, which the genesis record itself admits, with the keys that it had at that time. */
export const InitialMember = z.object({
  nodeId: NodeId,
  wireguardKey: Bytes32,
  sealingKey: Bytes32,
  index: NodeIndex,
});
export type InitialMember = z.infer<typeof InitialMember>;

/** The immutable bootstrap record of a cluster. It contains the authority key and is signed by it. */
export const GenesisPayload = z.object({
  /** Informational only. */
  createdAt: UnixMs,
  founders: z.array(InitialMember).min(1),
  /** The initial members that run the control plane, in order. The first initializes Kubernetes in bootstrap epoch 0. */
  servers: z.array(NodeId).min(1),
  authorityKey: Bytes32,
  addressPlan: AddressPlan,
  /** One sealed box per initial member, with the gossip key and, for servers, the authority key's seed. */
  secrets: z.record(NodeId, Bytes),
});
export type GenesisPayload = z.infer<typeof GenesisPayload>;

const GENESIS: RecordType<GenesisPayload> = { name: "genesis", version: 1, payload: GenesisPayload };

/** A verified genesis record. */
export interface Genesis {
  readonly clusterId: string;
  readonly payload: GenesisPayload;
  /** The signed record. These exact bytes are stored, forwarded and hashed. */
  readonly bytes: Uint8Array;
}

export interface GenesisRequest {
  readonly founders: readonly InitialMember[];
  readonly servers: readonly NodeId[];
  readonly addressPlan: AddressPlan;
  readonly authority: SigningKey;
  readonly ringKey: RingKey;
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly rng: Rng;
}

/** Creates and signs a genesis record, and encrypts each initial member's secrets to its sealing key. */
export function createGenesis(request: GenesisRequest): Genesis {
  const servers = new Set(request.servers);
  const secrets = request.founders.map((initialMember): [NodeId, Uint8Array] => {
    const seed = servers.has(initialMember.nodeId) ? { authoritySeed: request.authority.seed } : {};
    return [
      initialMember.nodeId,
      sealInitialMemberSecrets(initialMember, { ringKey: request.ringKey, ...seed }, request.rng),
    ];
  });
  const payload: GenesisPayload = {
    createdAt: request.createdAt,
    founders: [...request.founders],
    servers: [...request.servers],
    authorityKey: request.authority.publicKey,
    addressPlan: request.addressPlan,
    secrets: Object.fromEntries(secrets),
  };
  return openGenesis(signRecord(GENESIS, payload, request.authority));
}

/** Verifies a genesis record's signature and content. Throws a RecordError or an AdmissionError. */
export function openGenesis(bytes: Uint8Array): Genesis {
  const { payload, signer } = openRecord(GENESIS, bytes);
  rejectUnless(
    Buffer.compare(signer, payload.authorityKey) === 0,
    "it is not signed by the authority key it names",
  );
  rejectUnless(isSafePublicKey(payload.authorityKey), "its authority key is invalid or of small order");
  const nodeIds = payload.founders.map(({ nodeId }) => nodeId);
  const indexes = payload.founders.map(({ index }) => index);
  rejectUnless(new Set(nodeIds).size === nodeIds.length, "it names an initial member twice");
  rejectUnless(new Set(indexes).size === indexes.length, "it gives one index to two initial members");
  for (const nodeId of nodeIds) {
    rejectUnless(
      isSafePublicKey(publicKeyOf(nodeId)),
      `the key of initial member ${nodeId} is invalid or of small order`,
    );
    rejectUnless(payload.secrets[nodeId] !== undefined, `it holds no secrets for initial member ${nodeId}`);
  }
  rejectUnless(new Set(payload.servers).size === payload.servers.length, "it names a server twice");
  rejectUnless(
    payload.servers.every((nodeId) => nodeIds.includes(nodeId)),
    "it names a server that is not an initial member",
  );
  return { clusterId: clusterIdOf(bytes), payload, bytes };
}

/** Returns the permanent cluster ID: the first 32 hexadecimal digits of the genesis record's SHA-256. */
export function clusterIdOf(genesisBytes: Uint8Array): string {
  return createHash("sha256").update(genesisBytes).digest("hex").slice(0, 32);
}

function rejectUnless(condition: boolean, reason: string): void {
  if (!condition) throw new AdmissionError(`genesis record rejected: ${reason}`);
}
