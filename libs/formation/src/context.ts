import type { ServerLimits } from "@cluster-os/election";
import type { AgreementKey, Identity, NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import type { AddressPlan } from "@cluster-os/mesh";
import type { Instant, Rng } from "@cluster-os/std";
import type { FormationConfig } from "./config.ts";
import type { Diagnostic } from "./diagnostic.ts";
import type { Diagnostics } from "./diagnostics.ts";
import type { DissolutionStore } from "./merge/dissolution-store.ts";
import type { FormationEffect } from "./effect.ts";
import type { JoinKey } from "./admission/join-key.ts";
import type { JoinKeys } from "./admission/join-keys.ts";
import type { Neighbours } from "./discovery/neighbours.ts";
import type { Release } from "./discovery/release.ts";
import type { FormationRules } from "./rules.ts";
import type { NodeStore } from "./state.ts";

/** Another member, as membership sees it. */
export interface Peer {
  readonly nodeId: NodeId;
  readonly isAlive: boolean;
  readonly address: Address;
  /** Whether it has the authority key and can therefore admit nodes. */
  readonly isServer: boolean;
  /** From its description: the key for encrypting secrets to it, and its newest gossip key. */
  readonly sealingKey?: Uint8Array | undefined;
  readonly ringKeyId?: number | undefined;
}

/**
 * What the components of formation share: this node's identity, its stored and observed state, and the effect
 * sink.
 */
export interface FormationContext {
  readonly identity: Identity;
  readonly wireguardKey: Uint8Array;
  readonly sealing: AgreementKey;
  /** The configured key, with which this node bootstraps or joins a cluster. */
  readonly joinKey: JoinKey;
  /** The configured key plus, on a member, the cluster's newest. */
  readonly joinKeys: JoinKeys;
  readonly expect: number | undefined;
  /** The only cluster that this node may join. If set, it never bootstraps one. */
  readonly requiredClusterId?: string | undefined;
  /** This node's zone, if configured. */
  readonly zone: string | undefined;
  readonly serverLimits: () => ServerLimits;
  readonly release?: Release;
  readonly rng: Rng;
  readonly wallTime: () => number;
  readonly config: FormationConfig;
  readonly rules: FormationRules;
  readonly store: NodeStore;
  readonly dissolutions: DissolutionStore;
  readonly neighbours: Neighbours;
  readonly diagnostics: Diagnostics;
  readonly lanSubnets: () => readonly string[];
  readonly routedSubnets: () => readonly string[];
  /** The address plan in this node's config file. */
  readonly addressPlan: AddressPlan | undefined;
  /** Configured addresses of other nodes, in addition to the discovered ones. */
  readonly seeds: readonly Address[];
  /** The other members. Empty until this node is a member. */
  readonly peers: () => readonly Peer[];
  readonly emit: (effect: FormationEffect) => void;
}

/** Records a condition, and emits it if it is new. */
export function diagnose(
  context: FormationContext,
  diagnostic: Diagnostic,
  now: Instant,
  isLasting = false,
): void {
  if (context.diagnostics.note(diagnostic, now, isLasting)) context.emit({ kind: "diagnostic", diagnostic });
}
