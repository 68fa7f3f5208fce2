import { expect } from "chai";
import * as fc from "fast-check";
import { nodeIdOf, type NodeId } from "@cluster-os/identity";
import { respondToRequest, Proposal, type BallotResponse, type Request } from "../src/paxos/ballot.ts";
import type { AcceptorState } from "../src/paxos/ballot-message.ts";
import { SAFE_RULES } from "../src/rules.ts";

const node = (number: number): NodeId => nodeIdOf(new Uint8Array(32).fill(number));
const ballot = (round: number, proposer = 1) => ({ round, proposer: node(proposer) });
const respond = (state: AcceptorState, request: Request) => respondToRequest(state, request, 3, SAFE_RULES);
const prepare = (round: number, proposer = 1): Request => ({
  kind: "prepare",
  ballot: ballot(round, proposer),
  isCompletion: false,
});
const accept = (round: number, value: number, proposer = 1): Request => ({
  kind: "accept",
  ballot: ballot(round, proposer),
  value: Uint8Array.of(value),
});

describe("acceptor", () => {
  it("promises a higher ballot, and the same one again", () => {
    const { state } = respond({}, prepare(1));
    expect(respond(state, prepare(1)).response.kind).to.equal("promise");
    expect(respond(state, prepare(2)).response.kind).to.equal("promise");
  });

  it("rejects a lower ballot and reports the promised one", () => {
    const { state } = respond({}, prepare(2));
    expect(respond(state, prepare(1)).response).to.deep.equal({
      kind: "reject",
      ballot: ballot(1),
      promised: ballot(2),
    });
    expect(respond(state, accept(1, 7)).response.kind).to.equal("reject");
  });

  it("orders equal rounds by proposer", () => {
    const { state } = respond({}, prepare(1, 2));
    expect(respond(state, prepare(1, 1)).response.kind).to.equal("reject");
    expect(respond(state, prepare(1, 3)).response.kind).to.equal("promise");
  });

  it("reports its accepted value in the next promise", () => {
    const { state } = respond({}, accept(1, 7));
    const { response } = respond(state, prepare(2));
    expect(response).to.deep.include({
      kind: "promise",
      accepted: { ballot: ballot(1), value: Uint8Array.of(7) },
    });
  });
});

describe("proposal", () => {
  it("needs a majority of the largest reported electorate", () => {
    const proposal = new Proposal({ ballot: ballot(1), electorate: 3, rules: SAFE_RULES });
    proposal.count(node(1), { kind: "promise", ballot: ballot(1), electorate: 3 });
    proposal.count(node(1), { kind: "promise", ballot: ballot(1), electorate: 3 });
    expect(proposal.hasPromises).to.equal(false);
    proposal.count(node(2), { kind: "promise", ballot: ballot(1), electorate: 5 });
    expect(proposal.hasPromises).to.equal(false);
    proposal.count(node(3), { kind: "promise", ballot: ballot(1), electorate: 3 });
    expect(proposal.hasPromises).to.equal(true);
  });

  it("must keep the value of the highest ballot that was accepted", () => {
    const proposal = new Proposal({ ballot: ballot(9), electorate: 3, rules: SAFE_RULES });
    const promise = (round: number, value: number): Extract<BallotResponse, { kind: "promise" }> => ({
      kind: "promise",
      ballot: ballot(9),
      electorate: 3,
      accepted: { ballot: ballot(round), value: Uint8Array.of(value) },
    });
    proposal.count(node(1), promise(2, 20));
    proposal.count(node(2), promise(3, 30));
    expect(proposal.valueToKeep).to.deep.equal(Uint8Array.of(30));
  });
});

describe("single-decree Paxos", () => {
  /*
   * A few proposers and acceptors whose messages arrive in any order, any number of times or never. Acceptors
   * may restart, which changes nothing because their state is on disk.
   */
  const COUNT = 5;
  const event = fc.record({ proposer: fc.nat(2), acceptor: fc.nat(COUNT - 1), isFresh: fc.boolean() });

  it("decides at most one value despite lost, duplicated or late messages", async () => {
    await fc.assert(
      fc.property(fc.array(event, { minLength: 20, maxLength: 120 }), (events) => {
        const acceptors: AcceptorState[] = Array.from({ length: COUNT }, () => ({}));
        const proposals = new Map<number, Proposal>();
        const decided = new Set<number>();
        let round = 0;
        for (const { proposer, acceptor, isFresh } of events) {
          let proposal = proposals.get(proposer);
          if (!proposal || (isFresh && acceptor === 0)) {
            round += 1;
            proposal = new Proposal({
              ballot: ballot(round, proposer + 1),
              electorate: COUNT,
              rules: SAFE_RULES,
            });
            proposals.set(proposer, proposal);
          }
          const { state, response } = respondToRequest(
            acceptors[acceptor]!,
            proposal.request(false),
            COUNT,
            SAFE_RULES,
          );
          acceptors[acceptor] = state;
          if (response.kind !== "reject") proposal.count(node(acceptor + 1), response);
          if (proposal.value === undefined && proposal.hasPromises) {
            proposal.put(proposal.valueToKeep ?? Uint8Array.of(round));
          }
          if (proposal.isDecided) decided.add(proposal.value![0]!);
        }
        expect(decided.size).to.be.at.most(1);
      }),
      { numRuns: 400 },
    );
  });
});
