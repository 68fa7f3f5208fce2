import {
  decodeCbor,
  encodeCbor,
  openSealed,
  sealTo,
  type AgreementKey,
  type NodeId,
} from "@cluster-os/identity";
import type { Rng } from "@cluster-os/std";
import { z } from "zod";
import { AdmissionError } from "./errors.ts";
import { Bytes32 } from "./fields.ts";
import { RingKey } from "./ring-key-record.ts";

/** The secrets that the genesis record contains for one initial member. */
export const InitialMemberSecrets = z.object({
  ringKey: RingKey,
  /** The authority key's seed. Only initial members that are servers receive it. */
  authoritySeed: Bytes32.optional(),
});
export type InitialMemberSecrets = z.infer<typeof InitialMemberSecrets>;

const PURPOSE = "genesis";

export function sealInitialMemberSecrets(
  initialMember: { sealingKey: Uint8Array },
  secrets: InitialMemberSecrets,
  rng: Rng,
): Uint8Array {
  return sealTo(initialMember.sealingKey, encodeCbor(secrets), PURPOSE, rng);
}

/**
 * Decrypts the secrets for `nodeId` in a genesis record. Throws a SealError if the sealing key differs from
 * the initial member's original one, and an AdmissionError if the node is not an initial member.
 */
export function openInitialMemberSecrets(
  genesis: { readonly payload: { readonly secrets: Readonly<Record<string, Uint8Array>> } },
  nodeId: NodeId,
  sealing: AgreementKey,
): InitialMemberSecrets {
  const box = genesis.payload.secrets[nodeId];
  if (!box)
    throw new AdmissionError(
      `the genesis record holds no secrets for ${nodeId}: it is not an initial member`,
    );
  return InitialMemberSecrets.parse(decodeCbor(openSealed(sealing, box, PURPOSE)));
}
