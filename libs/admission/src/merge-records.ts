import { openRecord, signRecord, type RecordType, type SigningKey } from "@cluster-os/identity";
import { z } from "zod";
import { AdmissionError } from "./errors.ts";
import { Bytes, ClusterId } from "./fields.ts";
import { openGenesis, type Genesis } from "./genesis.ts";

/** 16 hexadecimal digits that identify one merge decision of a cluster. */
export const MergeDecisionId = z.string().regex(/^[0-9a-f]{16}$/);

/** The state of a merge with another cluster, as stored in etcd. */
export const MergeDecision = z.discriminatedUnion("kind", [
  /** The cluster accepts nothing new, and merges into the other one once that agrees. */
  z.object({ kind: z.literal("yields"), id: MergeDecisionId, other: ClusterId }),
  /** The cluster stays and accepts the other one's nodes. `answers` is the other cluster's decision ID. */
  z.object({ kind: z.literal("stays"), id: MergeDecisionId, other: ClusterId, answers: MergeDecisionId }),
  /** The cluster has merged into the other one. This state is final. */
  z.object({ kind: z.literal("dissolved"), id: MergeDecisionId, other: ClusterId }),
]);
export type MergeDecision = z.infer<typeof MergeDecision>;

/**
 * A cluster's status report to another cluster with the same join key. Only a node that reaches etcd issues it. Record
 * names and fields call it "standing".
 */
export const ClusterReportPayload = z.object({
  clusterId: ClusterId,
  /** Whether the cluster contains anything that a user created. */
  isInUse: z.boolean(),
  /** The number of admitted nodes. */
  nodes: z.int().min(0),
  decision: MergeDecision.optional(),
  /** An administrator must approve each joining node. If absent, any holder of the join key is admitted. */
  needsApproval: z.literal(true).optional(),
});
export type ClusterReportPayload = z.infer<typeof ClusterReportPayload>;

/** The dissolution record: this cluster has merged into another, which its members join. */
export const DissolutionPayload = z.object({
  clusterId: ClusterId,
  into: ClusterId,
  /** It merged automatically. Absent if an administrator abandoned it, and in records of earlier releases. */
  wasUnused: z.literal(true).optional(),
});
export type DissolutionPayload = z.infer<typeof DissolutionPayload>;

/** The embedded genesis record lets any node verify that the cluster itself issued the record. */
const withGenesis = { genesis: Bytes };
const ClusterReport = ClusterReportPayload.extend(withGenesis);
const Dissolution = DissolutionPayload.extend(withGenesis);
const CLUSTER_REPORT: RecordType<z.infer<typeof ClusterReport>> = {
  name: "standing",
  version: 1,
  payload: ClusterReport,
};
const DISSOLUTION: RecordType<z.infer<typeof Dissolution>> = {
  name: "dissolution",
  version: 1,
  payload: Dissolution,
};

type WithoutClusterId<Payload> = Omit<Payload, "clusterId">;

export function signClusterReport(
  { bytes, clusterId }: Genesis,
  standing: WithoutClusterId<ClusterReportPayload>,
  authority: SigningKey,
): Uint8Array {
  return signRecord(CLUSTER_REPORT, { ...standing, clusterId, genesis: bytes }, authority);
}

/** Throws a RecordError, or an AdmissionError if the named cluster did not issue the record. */
export function openClusterReport(bytes: Uint8Array): ClusterReportPayload {
  return openSelfCertified(CLUSTER_REPORT, bytes);
}

/** The result is deterministic, so all servers sign identical bytes. */
export function signDissolution(
  { bytes, clusterId }: Genesis,
  { into, wasUnused }: WithoutClusterId<DissolutionPayload>,
  authority: SigningKey,
): Uint8Array {
  return signRecord(
    DISSOLUTION,
    { clusterId, into, ...(wasUnused && { wasUnused }), genesis: bytes },
    authority,
  );
}

/** Throws like {@link openClusterReport}. */
export function openDissolution(bytes: Uint8Array): DissolutionPayload {
  return openSelfCertified(DISSOLUTION, bytes);
}

/**
 * Verifies a record from an unknown cluster. The cluster ID is the hash of the genesis record that names the
 * signing key.
 */
function openSelfCertified<Payload extends { readonly clusterId: string; readonly genesis: Uint8Array }>(
  type: RecordType<Payload>,
  bytes: Uint8Array,
): Omit<Payload, "genesis"> {
  const { payload, signer } = openRecord(type, bytes);
  const { genesis: genesisBytes, ...content } = payload;
  const { clusterId, payload: genesis } = openGenesis(genesisBytes);
  if (clusterId !== content.clusterId || Buffer.compare(signer, genesis.authorityKey) !== 0)
    throw new AdmissionError(`record ${type.name} was not issued by cluster ${content.clusterId}`);
  return content;
}
