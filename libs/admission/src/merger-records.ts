import { openRecord, signRecord, type RecordType, type SigningKey } from "@cluster-os/identity";
import { z } from "zod";
import { AdmissionError } from "./errors.ts";
import { Bytes, ClusterId } from "./fields.ts";
import { openGenesis, type Genesis } from "./genesis.ts";

/** 16 hexadecimal digits by which one decision of a cluster is told from its others. */
export const MergerDecisionId = z.string().regex(/^[0-9a-f]{16}$/);

/** What a cluster's etcd has about its merger with another one. */
export const MergerDecision = z.discriminatedUnion("kind", [
  /** It takes in nothing new, and is to dissolve into the other one once that agrees. */
  z.object({ kind: z.literal("yields"), id: MergerDecisionId, other: ClusterId }),
  /** It stays, and takes the other one's machines: its word on the decision `answers` of that one. */
  z.object({ kind: z.literal("stays"), id: MergerDecisionId, other: ClusterId, answers: MergerDecisionId }),
  /** It has dissolved. Nothing follows. */
  z.object({ kind: z.literal("dissolved"), id: MergerDecisionId, other: ClusterId }),
]);
export type MergerDecision = z.infer<typeof MergerDecision>;

/** How a cluster stands, for another one under the same join key: only who can ask its etcd says so. */
export const StandingPayload = z.object({
  clusterId: ClusterId,
  /** Whether it holds anything that a user made. */
  isInUse: z.boolean(),
  /** How many nodes it has admitted. */
  nodes: z.int().min(0),
  decision: MergerDecision.optional(),
  /** A person decides on each machine that wants in. Absent: who holds the join key is let in. */
  needsApproval: z.literal(true).optional(),
});
export type StandingPayload = z.infer<typeof StandingPayload>;

/** This cluster is no more: its members go to the other one. */
export const DissolutionPayload = z.object({ clusterId: ClusterId, into: ClusterId });
export type DissolutionPayload = z.infer<typeof DissolutionPayload>;

/** With the genesis record, by which everybody can tell that the cluster itself says so. */
const withGenesis = { genesis: Bytes };
const Standing = StandingPayload.extend(withGenesis);
const Dissolution = DissolutionPayload.extend(withGenesis);
const STANDING: RecordType<z.infer<typeof Standing>> = { name: "standing", version: 1, payload: Standing };
const DISSOLUTION: RecordType<z.infer<typeof Dissolution>> = {
  name: "dissolution",
  version: 1,
  payload: Dissolution,
};

type Said<Payload> = Omit<Payload, "clusterId">;

export function signStanding(
  { bytes, clusterId }: Genesis,
  standing: Said<StandingPayload>,
  authority: SigningKey,
): Uint8Array {
  return signRecord(STANDING, { ...standing, clusterId, genesis: bytes }, authority);
}

/** Throws a RecordError, or an AdmissionError where it is not that cluster's own word. */
export function openStanding(bytes: Uint8Array): StandingPayload {
  return openOwnWord(STANDING, bytes);
}

/** All servers sign the same bytes. */
export function signDissolution(
  { bytes, clusterId }: Genesis,
  { into }: Said<DissolutionPayload>,
  authority: SigningKey,
): Uint8Array {
  return signRecord(DISSOLUTION, { clusterId, into, genesis: bytes }, authority);
}

/** Throws like {@link openStanding}. */
export function openDissolution(bytes: Uint8Array): DissolutionPayload {
  return openOwnWord(DISSOLUTION, bytes);
}

/** What a cluster says of itself to those who never heard of it: its name is the hash of the record that names its key. */
function openOwnWord<Payload extends { readonly clusterId: string; readonly genesis: Uint8Array }>(
  type: RecordType<Payload>,
  bytes: Uint8Array,
): Omit<Payload, "genesis"> {
  const { payload, signer } = openRecord(type, bytes);
  const { genesis: genesisBytes, ...said } = payload;
  const { clusterId, payload: founding } = openGenesis(genesisBytes);
  if (clusterId !== said.clusterId || Buffer.compare(signer, founding.authorityKey) !== 0)
    throw new AdmissionError(`record ${type.name} was not issued by cluster ${said.clusterId}`);
  return said;
}
