import { Membership, type NodeDescription } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import type { Ledger } from "../records/ledger.ts";
import type { NodeProtocolOptions } from "./node-protocol-interface.ts";
import { isRefusal } from "../records/refusal.ts";

export interface MembershipSources {
  readonly node: NodeProtocolOptions;
  readonly ledger: Ledger;
  readonly bootCounter: number;
  readonly description: NodeDescription;
  readonly now: Instant;
  /** By when statements that are learnt now are to be on disk. */
  readonly persistBy: () => Instant;
}

/** Membership among those whom the ledger admits; the ledger learns the statements that they spread. */
export function openMembership(options: MembershipSources): Membership {
  const { node, ledger, bootCounter, description, now } = options;
  const { identity, rng, membershipConfig, membershipRules } = node;
  return new Membership({
    identity,
    rng,
    ...(membershipConfig && { config: membershipConfig }),
    ...(membershipRules && { rules: membershipRules }),
    clusterId: ledger.genesis.clusterId,
    ringKeys: ledger.ring.ring.sealingLast,
    bootCounter,
    description,
    isAdmitted: (nodeId) => ledger.roster.isAdmitted(nodeId),
    believesNewcomers: () => ledger.believesNewcomers,
    verifyFact: (key, bytes) => verifyFact(options, key, bytes),
    now,
  });
}

/** Facts that are no statements of the authority are judged by the app's own verifier. */
function verifyFact(
  { node, ledger, persistBy }: MembershipSources,
  key: string,
  bytes: Uint8Array,
): { readonly version: number } | undefined {
  try {
    const version = ledger.learn({ key, bytes }, persistBy());
    return version === undefined ? node.verifyFact?.(key, bytes) : { version };
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return undefined;
  }
}
