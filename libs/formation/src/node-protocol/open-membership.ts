import { Membership, type NodeDescription } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import type { Ledger } from "../records/ledger.ts";
import type { NodeProtocolOptions } from "./node-protocol-interface.ts";
import { isValidationError } from "../records/validation-error.ts";

export interface MembershipSources {
  readonly node: NodeProtocolOptions;
  readonly ledger: Ledger;
  readonly bootCounter: number;
  readonly description: NodeDescription;
  readonly now: Instant;
  /** Returns the deadline for storing records that are received now. */
  readonly persistBy: () => Instant;
}

/**
 * Creates the membership protocol for the nodes that the ledger admits. Gossiped records are added to the
 * ledger.
 */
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

/** Verifies a record with the ledger. Records that it does not know go to the app's verifier. */
function verifyFact(
  { node, ledger, persistBy }: MembershipSources,
  key: string,
  bytes: Uint8Array,
): { readonly version: number } | undefined {
  try {
    const version = ledger.learn({ key, bytes }, persistBy());
    return version === undefined ? node.verifyFact?.(key, bytes) : { version };
  } catch (error) {
    if (!isValidationError(error)) throw error;
    return undefined;
  }
}
