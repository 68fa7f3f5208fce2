import { decodeCbor, encodeCbor, NodeId } from "@cluster-os/identity";
import { signEstablished, type EstablishedPayload } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import { utf8, type Instant } from "@cluster-os/std";
import { z } from "zod";
import { BallotMessage } from "./ballot-message.ts";
import { BallotRunner, type ProposerPriority } from "./ballot-runner.ts";
import { diagnose, type FormationContext } from "../context.ts";
import type { Ledger } from "../records/ledger.ts";
import { Epoch } from "../state.ts";

/*
 * Chooses the server that initializes Kubernetes. The genesis record names the one for bootstrap epoch 0. If
 * it fails before a majority of the servers has joined it, the others choose another for epoch 1, and so on.
 * Each epoch is one Paxos instance among the initial servers.
 *
 * At most one epoch is ever established:
 *
 * (1) A server that has joined epoch e votes for no later epoch, and one that has voted for a later epoch
 * does not count as having joined e. Both states are on disk before they are reported. So a server never both
 * joins e and votes for e' > e, unless it first learned that some e'' > e was decided.
 *
 * (2) e is established when a majority has joined e, and e' > e is decided when a majority has voted for it.
 * For the first decided e' > e, the two majorities would share a server that did both, which contradicts (1).
 * So if e is established, no later epoch is ever decided or established. If a later epoch is decided, e is
 * never established.
 *
 * (3) A server that learns of a decided later epoch may therefore forget that it joined, and wipes its data.
 *
 * Limit: if the initializer fails permanently after so many servers have joined that the rest are not a
 * majority, no vote is possible. It is then unknown whether the epoch was established, and an administrator
 * must decide.
 */

const Report = z.object({
  kind: z.literal("report"),
  current: Epoch,
  joined: z.int().min(0).optional(),
});
const EpochMessage = z.discriminatedUnion("kind", [
  Report,
  z.object({ kind: z.literal("ballot"), epoch: z.int().min(1), message: BallotMessage }),
]);
type EpochMessage = z.infer<typeof EpochMessage>;

export class EpochBallot {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  readonly #servers: readonly NodeId[];
  readonly #clusterId: string;
  /** Stores and gossips the established record. */
  readonly #established: (record: Uint8Array) => void;
  /** The epoch that each server reported having joined. */
  readonly #joined = new Map<NodeId, number>();
  readonly #runners = new Map<number, BallotRunner>();
  readonly #seenAliveAt = new Map<NodeId, Instant>();
  #reportAt: Instant = 0;
  #now: Instant = 0;

  constructor(
    context: FormationContext,
    ledger: Ledger,
    now: Instant,
    established: (record: Uint8Array) => void,
  ) {
    this.#context = context;
    this.#ledger = ledger;
    this.#servers = ledger.genesis.payload.servers;
    this.#clusterId = ledger.genesis.clusterId;
    this.#established = established;
    this.#now = now;
    for (const server of this.#servers) this.#seenAliveAt.set(server, now);
    if (!this.#state.current) this.#adopt({ epoch: 0, initialiser: this.#servers[0] as NodeId });
    // Not once established: a server that missed the final epoch still has an older one on disk.
    else if (this.#isServer && !this.#isSettled) context.emit({ kind: "epoch", ...this.#state.current });
  }

  get current(): Epoch | undefined {
    return this.#state.current;
  }

  get wakeAt(): Instant {
    if (!this.#isServer || this.#isSettled) return Infinity;
    return Math.min(this.#reportAt, this.#runner?.wakeAt ?? Infinity);
  }

  /**
   * Records that this server's etcd is a voter of the cluster of `epoch`. Ignored if it voted for a later
   * epoch.
   */
  join(epoch: number, now: Instant): void {
    this.#now = now;
    const { current, voted } = this.#state;
    if (!this.#isServer || this.#isSettled || current?.epoch !== epoch) return;
    if (!this.#context.rules.mayJoin({ epoch, voted })) return;
    this.#context.store.changeEpochs({ joined: epoch });
    this.#report(now);
    this.#count();
  }

  /** Handles a message from another initial server, authenticated by membership. */
  receive(from: NodeId, body: Uint8Array, now: Instant): void {
    this.#now = now;
    const parsed = EpochMessage.safeParse(decodeCbor(body));
    if (!parsed.success || !this.#servers.includes(from) || !this.#isServer || this.#isSettled) return;
    const message = parsed.data;
    switch (message.kind) {
      case "report":
        if (message.joined !== undefined) this.#joined.set(from, message.joined);
        this.#learn(message.current);
        return this.#count();
      case "ballot":
        return this.#receiveBallot(from, message.epoch, message.message);
      default:
        message satisfies never;
    }
  }

  drive(now: Instant): void {
    this.#now = now;
    if (!this.#isServer || this.#isSettled) return;
    this.#noteAlive(now);
    this.#runner?.drive(now, this.#priority(now));
    this.#count();
    if (now >= this.#reportAt) this.#report(now);
  }

  #receiveBallot(from: NodeId, epoch: number, message: BallotMessage): void {
    const { current } = this.#state;
    if (!current || epoch <= current.epoch) return this.#send(from, this.#ownReport());
    if (message.kind === "decided") return this.#decided(epoch, message.value);
    const isRequest = message.kind === "prepare" || message.kind === "accept";
    if (isRequest && !this.#mayVote(epoch)) return this.#send(from, this.#ownReport());
    // A server that cannot reach the initializer must not replace it while this server still can.
    if (message.kind === "prepare" && !message.isCompletion && !this.#hasInitializerFailed) return;
    this.#runnerOf(epoch).receive(from, message, this.#now);
  }

  #mayVote(epoch: number): boolean {
    return this.#context.rules.mayVote({ epoch, joined: this.#state.joined });
  }

  #priority(now: Instant): ProposerPriority {
    const { current, ballots, joined } = this.#state;
    if (!current) return "none";
    const next = current.epoch + 1;
    if (!this.#mayVote(next)) {
      if (this.#hasInitializerFailed) this.#warnOfLoss(current, joined, now);
      return "none";
    }
    // After voting, this server may not join the current epoch, so it must complete the vote.
    const hasVoted = ballots.some(([epoch, { accepted }]) => epoch === next && accepted !== undefined);
    if (hasVoted) return "later";
    if (!this.#hasInitializerFailed) return "none";
    const alive = this.#servers.filter((server) => this.#isSelf(server) || this.#isAlive(server));
    return alive[0] !== undefined && this.#isSelf(alive[0]) ? "first" : "later";
  }

  /** Picks the first server in order that promised, which shows that it is up and may vote. */
  #chooseInitialiser(promisers: readonly NodeId[]): NodeId | undefined {
    return this.#servers.find((server) => promisers.includes(server));
  }

  #decided(epoch: number, value: Uint8Array): void {
    const initialiser = NodeId.safeParse(Buffer.from(value).toString("utf8"));
    if (initialiser.success) this.#learn({ epoch, initialiser: initialiser.data });
    this.#report(this.#now);
  }

  /** Adopts a decided epoch that a server reported. */
  #learn(epoch: Epoch): void {
    const { current } = this.#state;
    if (current && epoch.epoch <= current.epoch) return;
    if (this.#servers.includes(epoch.initialiser)) this.#adopt(epoch);
  }

  #adopt(epoch: Epoch): void {
    const { store, emit } = this.#context;
    const { joined, ballots } = this.#state;
    for (const number of this.#runners.keys()) if (number <= epoch.epoch) this.#runners.delete(number);
    store.changeEpochs({
      current: epoch,
      joined: joined === epoch.epoch ? joined : undefined,
      ballots: ballots.filter(([number]) => number > epoch.epoch),
    });
    // Give the new initializer a full grace period.
    this.#seenAliveAt.set(epoch.initialiser, this.#now);
    this.#reportAt = this.#now;
    if (this.#isServer) emit({ kind: "epoch", ...epoch });
  }

  /** Establishes the current epoch once a majority of the servers has joined it. */
  #count(): void {
    const { current, joined } = this.#state;
    const { store, rules } = this.#context;
    const seed = store.state.authoritySeed;
    if (!current || !seed || this.#isSettled) return;
    const others = this.#servers.filter(
      (server) => !this.#isSelf(server) && this.#joined.get(server) === current.epoch,
    );
    const count = others.length + (joined === current.epoch ? 1 : 0);
    if (count < rules.quorum(this.#servers.length)) return;
    const payload: EstablishedPayload = {
      clusterId: this.#clusterId,
      ...current,
      servers: [...this.#servers],
    };
    this.#established(signEstablished(payload, signingKeyFromSeed(seed)));
  }

  #report(now: Instant): void {
    const { config } = this.#context;
    this.#reportAt = now + config.epochReportMs;
    for (const server of this.#servers) if (!this.#isSelf(server)) this.#send(server, this.#ownReport());
  }

  #ownReport(): EpochMessage {
    const { current, joined } = this.#state;
    return { kind: "report", current: current as Epoch, ...(joined !== undefined && { joined }) };
  }

  #send(to: NodeId, message: EpochMessage): void {
    this.#context.emit({ kind: "send-to-member", to, topic: "formation/epoch", body: encodeCbor(message) });
  }

  #noteAlive(now: Instant): void {
    for (const { nodeId, isAlive } of this.#context.peers()) if (isAlive) this.#seenAliveAt.set(nodeId, now);
  }

  #isAlive(nodeId: NodeId): boolean {
    return this.#seenAliveAt.get(nodeId) === this.#now;
  }

  get #hasInitializerFailed(): boolean {
    const { current } = this.#state;
    if (!current || this.#isSelf(current.initialiser)) return false;
    const seenAt = this.#seenAliveAt.get(current.initialiser) ?? this.#now;
    return this.#now - seenAt >= this.#context.config.initialiserGraceMs;
  }

  #warnOfLoss(current: Epoch, joined: number | undefined, now: Instant): void {
    if (joined === current.epoch) diagnose(this.#context, { kind: "initialiser-lost", ...current }, now);
  }

  /** The ballot on the next epoch. */
  get #runner(): BallotRunner | undefined {
    const { current } = this.#state;
    return current && this.#runnerOf(current.epoch + 1);
  }

  #runnerOf(epoch: number): BallotRunner {
    const known = this.#runners.get(epoch);
    if (known) return known;
    const { identity, rng, config, rules } = this.#context;
    const runner = new BallotRunner({
      self: identity.nodeId,
      rng,
      config,
      rules,
      load: () => this.#state.ballots.find(([number]) => number === epoch)?.[1] ?? {},
      save: (state) => {
        const others = this.#state.ballots.filter(([number]) => number !== epoch);
        const voted = state.accepted ? Math.max(this.#state.voted, epoch) : this.#state.voted;
        this.#context.store.changeEpochs({ voted, ballots: [...others, [epoch, state]] });
      },
      targets: () => this.#servers.filter((server) => !this.#isSelf(server)),
      electorate: () => this.#servers.length,
      send: (to, message) => this.#send(to, { kind: "ballot", epoch, message }),
      mayVote: () => this.#mayVote(epoch),
      chooseValue: (promisers) => {
        const initialiser = this.#chooseInitialiser(promisers);
        return initialiser && utf8(initialiser);
      },
      decided: (value) => this.#decided(epoch, value),
    });
    this.#runners.set(epoch, runner);
    return runner;
  }

  #isSelf(nodeId: NodeId): boolean {
    return nodeId === this.#context.identity.nodeId;
  }

  /** False for a revoked node and after a merge into another cluster: there is nothing to initialize or join. */
  get #isServer(): boolean {
    const { nodeId } = this.#context.identity;
    const { roster, hasMerged } = this.#ledger;
    return this.#servers.includes(nodeId) && !hasMerged && !roster.isRevoked(nodeId);
  }

  get #isSettled(): boolean {
    return this.#context.store.state.established !== undefined;
  }

  get #state(): NodeStateEpochs {
    return this.#context.store.state.epochs;
  }
}

type NodeStateEpochs = FormationContext["store"]["state"]["epochs"];
