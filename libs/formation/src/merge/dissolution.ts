import { clusterIdOf, openDissolution, openGenesis, signDissolution } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import type { FormationContext } from "../context.ts";
import { dissolutionKey, type Ledger, type Statement } from "../records/ledger.ts";
import { openDissolutionNotice } from "../admission/notice.ts";

/**
 * On a server: signs this cluster's dissolution record once etcd has stored the decision. Returns undefined if it exists or
 * cannot be signed.
 */
export function dissolutionOf(
  { store }: FormationContext,
  ledger: Ledger,
  { into, wasUnused }: { readonly into: string; readonly wasUnused?: boolean },
): Statement | undefined {
  const { authoritySeed } = store.state;
  if (!authoritySeed || ledger.hasMerged) return undefined;
  const bytes = signDissolution(
    ledger.genesis,
    { into, ...(wasUnused && { wasUnused }) },
    signingKeyFromSeed(authoritySeed),
  );
  return { key: dissolutionKey(ledger.genesis.clusterId), bytes };
}

/**
 * Returns the dissolution of this node's cluster from a notice. `ledger` is undefined if this node was never
 * admitted. The sender must have been a member, because a revoked server still has the authority key. Throws
 * if a record is invalid.
 */
export function openOwnDissolutionNotice(
  { store }: FormationContext,
  ledger: Ledger | undefined,
  record: Uint8Array,
): { readonly clusterId: string; readonly bytes: Uint8Array } | undefined {
  const { dissolution: bytes, from } = openDissolutionNotice(record);
  const known = store.state.genesis;
  const { clusterId } = openDissolution(bytes);
  if (!known || clusterId !== clusterIdOf(known)) return undefined;
  const wasMember = ledger
    ? ledger.roster.isAdmitted(from)
    : openGenesis(known).payload.founders.some(({ nodeId }) => nodeId === from);
  return wasMember ? { clusterId, bytes } : undefined;
}
