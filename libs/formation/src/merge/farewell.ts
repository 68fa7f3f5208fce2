import { clusterIdOf, openDissolution, openGenesis, signDissolution } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import type { FormationContext } from "../context.ts";
import { dissolutionKey, type Ledger, type Statement } from "../records/ledger.ts";
import { openFarewell } from "../admission/notice.ts";

/** On a server, once etcd has it: that this cluster is no more; undefined where it was said, or cannot be signed. */
export function dissolutionOf(
  { store }: FormationContext,
  ledger: Ledger,
  into: string,
): Statement | undefined {
  const { authoritySeed } = store.state;
  if (!authoritySeed || ledger.isDissolved) return undefined;
  const bytes = signDissolution(ledger.genesis, { into }, signingKeyFromSeed(authoritySeed));
  return { key: dissolutionKey(ledger.genesis.clusterId), bytes };
}

/**
 * That this machine's cluster is no more, if a farewell says so; `ledger` is undefined where it was never admitted. Counts only from
 * who was in that cluster: a revoked server has its authority key still. Throws errors that name what is not genuine.
 */
export function openOwnFarewell(
  { store }: FormationContext,
  ledger: Ledger | undefined,
  record: Uint8Array,
): { readonly clusterId: string; readonly bytes: Uint8Array } | undefined {
  const { dissolution: bytes, from } = openFarewell(record);
  const known = store.state.genesis;
  const { clusterId } = openDissolution(bytes);
  if (!known || clusterId !== clusterIdOf(known)) return undefined;
  const wasIn = ledger
    ? ledger.roster.isAdmitted(from)
    : openGenesis(known).payload.founders.some(({ nodeId }) => nodeId === from);
  return wasIn ? { clusterId, bytes } : undefined;
}
