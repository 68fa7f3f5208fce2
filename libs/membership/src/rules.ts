import type { AccusationKind } from "./table/merge.ts";

/**
 * The decisions that convergence depends on. Production uses {@link SOUND_RULES}. The simulator breaks one at
 * a time to verify that it detects the fault.
 */
export interface MembershipRules {
  /** Returns the incarnation that supersedes one that others store or accuse. It must be higher. */
  readonly nextIncarnation: (incarnation: number) => number;
  /** Whether to forward a new accusation. */
  readonly isPassedOn: (kind: AccusationKind) => boolean;
  /** Whether to start a full state comparison, given whether gossip seems to have missed this node. */
  readonly mayCatchUp: (isLagging: boolean) => boolean;
  /**
   * Whether to drop an unresponsive address once others respond. Only discovered addresses are dropped, not
   * configured or stored ones. `isHearsay` marks a discovered address.
   */
  readonly mayGiveUp: (seed: { readonly isHearsay: boolean }) => boolean;
  /** Whether to process a message, given the result of the replay check. */
  readonly mayAct: (isFresh: boolean) => boolean;
}

export const SOUND_RULES: MembershipRules = {
  nextIncarnation: (incarnation) => incarnation + 1,
  isPassedOn: () => true,
  mayCatchUp: (isLagging) => isLagging,
  mayGiveUp: ({ isHearsay }) => isHearsay,
  mayAct: (isFresh) => isFresh,
};
