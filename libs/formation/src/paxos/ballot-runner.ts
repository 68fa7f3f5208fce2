import type { NodeId } from "@cluster-os/identity";
import type { Instant, Rng } from "@cluster-os/std";
import { respondToRequest, Proposal, type Request } from "./ballot.ts";
import type { AcceptorState, Ballot, BallotMessage } from "./ballot-message.ts";
import type { FormationConfig } from "../config.ts";
import { compareBallots, type FormationRules } from "../rules.ts";

/** Connects one Paxos instance to its storage, its peers and its choice of value. */
export interface BallotRunnerOptions {
  readonly self: NodeId;
  readonly rng: Rng;
  readonly config: FormationConfig;
  readonly rules: FormationRules;
  readonly load: () => AcceptorState;
  /** Marks the state as changed. It must be on disk before any message of the same step is sent. */
  readonly save: (state: AcceptorState) => void;
  /** Lists the other voters. */
  readonly targets: () => readonly NodeId[];
  /** Returns the number of known voters, including this node. */
  readonly electorate: () => number;
  readonly send: (to: NodeId, message: BallotMessage) => void;
  /** Whether this node may vote now. If not, it neither responds nor proposes. */
  readonly mayVote: () => boolean;
  /** Returns the value to propose if the choice is free. Undefined abandons the ballot. */
  readonly chooseValue: (promisers: readonly NodeId[]) => Uint8Array | undefined;
  readonly decided: (value: Uint8Array) => void;
}

/** When this node proposes: immediately, after the first node in order had its chance, or not at all. */
export type ProposerPriority = "first" | "later" | "none";

/**
 * How often the backoff between proposals doubles. If multicast is filtered, dozens of nodes that each know
 * only a few others can all consider themselves first.
 */
const BACKOFF_DOUBLINGS = 5;

/** The acceptor and proposer of one Paxos instance, with retransmission, timeouts and backoff. */
export class BallotRunner {
  readonly #options: BallotRunnerOptions;
  #proposal: Proposal | undefined;
  #startedAt: Instant = 0;
  #resendAt: Instant = 0;
  #proposeAt: Instant | undefined;
  #failures = 0;
  #highestRound = 0;

  constructor(options: BallotRunnerOptions) {
    this.#options = options;
  }

  get wakeAt(): Instant {
    if (!this.#proposal) return this.#proposeAt ?? Infinity;
    return Math.min(
      this.#resendAt,
      this.#quorumWaitUntil,
      this.#startedAt + this.#options.config.ballotTimeoutMs,
    );
  }

  /** Whether this node accepted a value that it may have to drive to a decision. */
  get hasAccepted(): boolean {
    return this.#options.load().accepted !== undefined;
  }

  receive(from: NodeId, message: Exclude<BallotMessage, { kind: "decided" }>, now: Instant): void {
    switch (message.kind) {
      case "prepare":
      case "accept":
        if (!this.#options.mayVote()) return;
        this.#noteRound(message.ballot);
        this.#yieldTo(message, now);
        return this.#respond(from, message);
      case "promise":
      case "accepted":
        if (this.#isCurrent(message.ballot)) this.#proposal?.count(from, message);
        return this.#advance(now);
      case "reject":
        this.#noteRound(message.promised);
        if (this.#isCurrent(message.ballot) && compareBallots(message.promised, message.ballot) > 0)
          this.#abandon(now);
        return;
      default:
        message satisfies never;
    }
  }

  drive(now: Instant, priority: ProposerPriority): void {
    if (!this.#options.mayVote()) return this.stop();
    if (this.#proposal) {
      if (now >= this.#startedAt + this.#options.config.ballotTimeoutMs) return this.#abandon(now);
      if (now >= this.#resendAt) this.#sendRequests(now);
      return this.#advance(now);
    }
    if (priority === "none") {
      this.#proposeAt = undefined;
      return;
    }
    const { config, rng } = this.#options;
    this.#proposeAt ??= priority === "first" ? now : now + config.ballotBackoffMs * (0.5 + rng.fraction());
    if (now >= this.#proposeAt) this.#start(now);
  }

  /** Cancels any current or scheduled proposal. */
  stop(): void {
    this.#proposal = undefined;
    this.#proposeAt = undefined;
  }

  #start(now: Instant): void {
    const { self, rules, electorate, load } = this.#options;
    const promised = load().promised;
    if (promised) this.#noteRound(promised);
    const ballot: Ballot = { round: this.#highestRound + 1, proposer: self };
    this.#noteRound(ballot);
    this.#proposeAt = undefined;
    this.#proposal = new Proposal({ ballot, electorate: electorate(), rules });
    this.#startedAt = now;
    this.#sendRequests(now);
    this.#advance(now);
  }

  /** Sends the request to all acceptors that have not responded, including this node's own. */
  #sendRequests(now: Instant): void {
    const { self, targets, send, config } = this.#options;
    const proposal = this.#proposal;
    if (!proposal) return;
    this.#resendAt = now + config.ballotResendMs;
    const request = proposal.request(this.hasAccepted);
    if (!proposal.hasResponseFrom(self)) {
      const response = this.#vote(request);
      if (response.kind === "reject") return this.#abandon(now);
      proposal.count(self, response);
    }
    for (const target of targets()) if (!proposal.hasResponseFrom(target)) send(target, request);
  }

  #advance(now: Instant): void {
    const proposal = this.#proposal;
    if (!proposal || !this.#options.mayVote()) return;
    if (proposal.value === undefined) {
      if (!proposal.hasPromises || !(this.#haveAllResponded(proposal) || now >= this.#quorumWaitUntil))
        return;
      const value = proposal.valueToKeep ?? this.#options.chooseValue(proposal.promisers);
      if (value === undefined) return this.#abandon(now);
      proposal.put(value);
      this.#sendRequests(now);
      // This node's own acceptor may have rejected the value, or its vote alone may decide.
      return this.#advance(now);
    }
    if (!proposal.isDecided) return;
    this.stop();
    this.#options.decided(proposal.value);
  }

  /** Whether every known voter has promised. More responses give a safer estimate of the electorate. */
  #haveAllResponded(proposal: Proposal): boolean {
    return this.#options.targets().every((target) => proposal.hasResponseFrom(target));
  }

  get #quorumWaitUntil(): Instant {
    if (!this.#proposal || this.#proposal.value !== undefined || !this.#proposal.hasPromises) return Infinity;
    return this.#startedAt + this.#options.config.quorumPatienceMs;
  }

  #abandon(now: Instant): void {
    const { config, rng } = this.#options;
    this.#proposal = undefined;
    const longest = config.ballotBackoffMs * 2 ** Math.min(BACKOFF_DOUBLINGS, this.#failures);
    this.#failures += 1;
    this.#proposeAt = now + longest * (0.1 + 0.9 * rng.fraction());
  }

  #respond(from: NodeId, request: Request): void {
    this.#options.send(from, this.#vote(request));
  }

  #vote(request: Request): ReturnType<typeof respondToRequest>["response"] {
    const { load, save, electorate, rules } = this.#options;
    const before = load();
    const { state, response } = respondToRequest(before, request, electorate(), rules);
    if (state !== before) save(state);
    return response;
  }

  /** Backs off so that another proposer with a higher ballot has time to finish. */
  #yieldTo({ ballot }: Request, now: Instant): void {
    const { config, rng } = this.#options;
    if (this.#proposal && compareBallots(ballot, this.#proposal.ballot) > 0) this.#abandon(now);
    if (!this.#proposal && this.#proposeAt !== undefined) {
      const later = now + config.ballotTimeoutMs * (0.5 + 0.5 * rng.fraction());
      this.#proposeAt = Math.max(this.#proposeAt, later);
    }
  }

  #isCurrent(ballot: Ballot): boolean {
    return this.#proposal !== undefined && compareBallots(ballot, this.#proposal.ballot) === 0;
  }

  #noteRound({ round }: Ballot): void {
    this.#highestRound = Math.max(this.#highestRound, round);
  }
}
