import type { KeyRing } from "@cluster-os/admission";
import type { Instant } from "@cluster-os/std";
import type { Formation } from "../formation.ts";
import type {
  Lifecycle,
  NodeProtocolOptions,
  NodeProtocolStatus,
  RingKeyStatus,
} from "./node-protocol-interface.ts";

export interface StatusSources extends Pick<NodeProtocolOptions, "identity" | "expect"> {
  readonly formation: Formation;
  readonly lifecycle: Lifecycle;
  readonly hasAuthorityKey: boolean;
  readonly now: Instant;
}

/** Builds a node's status from its components. */
export function nodeStatus({ formation, now, ...sources }: StatusSources): NodeProtocolStatus {
  const { identity, expect, lifecycle, hasAuthorityKey } = sources;
  const { ledger, epoch } = formation;
  const { nodeId } = identity;
  const index = ledger?.roster.indexOf(nodeId);
  return {
    nodeId,
    lifecycle,
    ...(!ledger && { stage: formation.stage }),
    candidateCount: formation.candidateCount(now),
    discovery: formation.discovery(now),
    ...(expect !== undefined && { expect }),
    ...(ledger && { clusterId: ledger.genesis.clusterId }),
    ...(index !== undefined && { index }),
    isFounder: ledger?.roster.isFounder(nodeId) ?? false,
    isRevoked: formation.isRevoked,
    isServer: ledger?.servers.includes(nodeId) ?? false,
    hasAuthorityKey,
    ...(epoch && { epoch }),
    ...(ledger?.established && { established: ledger.established }),
    ...(ledger?.roles.current && { roles: ledger.roles.current }),
    ...(ledger && { ringKey: ringKeyStatus(ledger.ring.ring) }),
    diagnostics: formation.diagnostics(now),
  };
}

export function ringKeyStatus(ring: KeyRing): RingKeyStatus {
  const newest = ring.newestRecord?.payload;
  return {
    newest: newest?.id ?? ring.newestHeld,
    stage: newest?.stage ?? "active",
    held: ring.newestHeld,
    sealing: ring.sealing.id,
    ...(newest && { madeAt: newest.madeAt }),
  };
}
