import type { NodeId } from "@cluster-os/identity";
import type { Accepted, AcceptorState, Ballot, BallotMessage } from "./ballot-message.ts";
import type { FormationRules } from "../rules.ts";

/*
 * Single-decree Paxos (Lamport, "Paxos Made Simple") over opaque values.
 *
 * A value is decided once a quorum has accepted it under one ballot. A proposer first gets a quorum to
 * promise to ignore lower ballots, and learns what they have accepted. It must then propose the value of the
 * highest such ballot. Any two quorums share a node, so no later ballot can miss a decided value.
 *
 * This also holds across crashes. An acceptor's state is on disk before its response is sent, because
 * `persist` precedes every `send` of a step. A proposer promises its own ballot first, so it never reuses
 * one.
 */

export type Request = Extract<BallotMessage, { kind: "prepare" | "accept" }>;
export type BallotResponse = Extract<BallotMessage, { kind: "promise" | "accepted" | "reject" }>;

/** Returns an acceptor's next state and its response. `electorate` is the number of voters that it knows of. */
export function respondToRequest(
  state: AcceptorState,
  request: Request,
  electorate: number,
  rules: FormationRules,
): { readonly state: AcceptorState; readonly response: BallotResponse } {
  const { ballot } = request;
  switch (request.kind) {
    case "prepare": {
      if (!rules.mayPromise(state, ballot))
        return { state, response: rejection(ballot, state.promised ?? ballot) };
      const { accepted } = state;
      return {
        state: { ...state, promised: ballot },
        response: { kind: "promise", ballot, electorate, ...(accepted && { accepted }) },
      };
    }
    case "accept": {
      if (!rules.mayAccept(state, ballot))
        return { state, response: rejection(ballot, state.promised ?? ballot) };
      return {
        state: { promised: ballot, accepted: { ballot, value: request.value } },
        response: { kind: "accepted", ballot, electorate },
      };
    }
    default:
      return request satisfies never;
  }
}

function rejection(ballot: Ballot, promised: Ballot): BallotResponse {
  return { kind: "reject", ballot, promised };
}

/** The proposer's state for one ballot: the promises, the value that it must keep, and the accepts. */
export class Proposal {
  readonly ballot: Ballot;
  readonly #rules: FormationRules;
  readonly #promises = new Map<NodeId, Accepted | undefined>();
  readonly #accepts = new Set<NodeId>();
  #electorate: number;
  #value: Uint8Array | undefined;

  constructor(options: { ballot: Ballot; electorate: number; rules: FormationRules }) {
    this.ballot = options.ballot;
    this.#electorate = options.electorate;
    this.#rules = options.rules;
  }

  /** The proposed value. Undefined while promises are being collected. */
  get value(): Uint8Array | undefined {
    return this.#value;
  }

  get hasPromises(): boolean {
    return this.#promises.size >= this.#rules.quorum(this.#electorate);
  }

  get isDecided(): boolean {
    return this.#value !== undefined && this.#accepts.size >= this.#rules.quorum(this.#electorate);
  }

  get promisers(): readonly NodeId[] {
    return [...this.#promises.keys()];
  }

  /** The value that this ballot must propose, if a promise reported an accepted one. */
  get valueToKeep(): Uint8Array | undefined {
    return this.#rules.valueToKeep([...this.#promises.values()].filter((accepted) => accepted !== undefined))
      ?.value;
  }

  /** Whether `nodeId` has responded to the current request. */
  hasResponseFrom(nodeId: NodeId): boolean {
    return this.#value === undefined ? this.#promises.has(nodeId) : this.#accepts.has(nodeId);
  }

  count(from: NodeId, response: Extract<BallotResponse, { kind: "promise" | "accepted" }>): void {
    // A larger reported electorate raises the quorum of both phases.
    this.#electorate = Math.max(this.#electorate, response.electorate);
    if (response.kind === "accepted") this.#accepts.add(from);
    else if (this.#value === undefined) this.#promises.set(from, response.accepted);
  }

  /** Sets the value and starts the accept phase. */
  put(value: Uint8Array): void {
    this.#value = value;
  }

  /** Returns the request of the current phase. */
  request(isCompletion: boolean): Request {
    return this.#value === undefined
      ? { kind: "prepare", ballot: this.ballot, isCompletion }
      : { kind: "accept", ballot: this.ballot, value: this.#value };
  }
}
