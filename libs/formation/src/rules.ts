import { compareText } from "@cluster-os/std";
import type { Accepted, AcceptorState, Ballot } from "./paxos/ballot-message.ts";

/**
 * The decisions that safety depends on. Production uses {@link SAFE_RULES}. The simulator breaks one at a
 * time to verify that it detects the fault.
 */
export interface FormationRules {
  /** Returns how many of `electorate` nodes must respond, so that any two quorums share a node. */
  readonly quorum: (electorate: number) => number;
  /** Whether an acceptor may promise this ballot. */
  readonly mayPromise: (state: AcceptorState, ballot: Ballot) => boolean;
  /** Whether an acceptor may accept a value under this ballot. */
  readonly mayAccept: (state: AcceptorState, ballot: Ballot) => boolean;
  /**
   * Returns the value that a proposer must keep, given the accepted values in the promises. Undefined leaves
   * it free.
   */
  readonly valueToKeep: (accepted: readonly Accepted[]) => Accepted | undefined;
  /** Whether a server that joined Kubernetes in epoch `joined` may vote for `epoch`. */
  readonly mayVote: (vote: { readonly epoch: number; readonly joined: number | undefined }) => boolean;
  /** Whether a server that voted for epoch `voted` may still count as having joined `epoch`. */
  readonly mayJoin: (join: { readonly epoch: number; readonly voted: number }) => boolean;
}

export const SAFE_RULES: FormationRules = {
  quorum: (electorate) => Math.floor(electorate / 2) + 1,
  mayPromise: ({ promised }, ballot) => !promised || compareBallots(ballot, promised) >= 0,
  mayAccept: ({ promised }, ballot) => !promised || compareBallots(ballot, promised) >= 0,
  valueToKeep: (accepted) =>
    accepted.reduce<Accepted | undefined>(
      (best, next) => (!best || compareBallots(next.ballot, best.ballot) > 0 ? next : best),
      undefined,
    ),
  mayVote: ({ epoch, joined }) => joined === undefined || joined >= epoch,
  mayJoin: ({ epoch, voted }) => voted <= epoch,
};

export function compareBallots(left: Ballot, right: Ballot): number {
  return left.round - right.round || compareText(left.proposer, right.proposer);
}
