import {
  decodeCbor,
  encodeCbor,
  generateSigningKey,
  isSafePublicKey,
  nodeIdOf,
  openRecord,
  publicKeyOf,
  signRecord,
  type NodeId,
  type RecordType,
} from "@cluster-os/identity";
import { createGenesis, GENESIS_RING_KEY_ID, type InitialMember } from "@cluster-os/admission";
import { canBeServer, electServers, isOptedOut, serverPenalty, voterCount } from "@cluster-os/election";
import { describeAddressPlan, type AddressPlan } from "@cluster-os/mesh";
import type { Address } from "@cluster-os/membership";
import { compareText, describeError, type Instant } from "@cluster-os/std";
import { z } from "zod";
import { Bytes } from "../records/fields.ts";
import { BallotMessage } from "./ballot-message.ts";
import { BallotRunner, type ProposerPriority } from "./ballot-runner.ts";
import {
  configuredPlans,
  initialAddressPlan,
  needsLease,
  type InitialMemberNetworks,
} from "./initial-address-plan.ts";
import { diagnose, type FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import type { Neighbour } from "../discovery/neighbours.ts";
import { isUsableAgreementKey } from "../records/usable-key.ts";

/*
 * Genesis: the decision that creates a cluster. It is single-decree Paxos (ballot.ts) among the nodes that
 * have the join key, and the value is the signed genesis record.
 *
 * The electorate is not known for certain. It is the largest of any visible node's `expect` and the most
 * nodes that any member of the quorum ever saw at once. Any two quorums therefore intersect as long as no
 * more nodes exist than that. With `expect: N` and an odd N, exactly N nodes are always safe. Extra nodes
 * enlarge the electorate of every node that sees them.
 *
 * Limit: two groups of N nodes that never saw each other create two clusters. Fewer can too, if extra nodes
 * appear just as some of the others fail. A ballot therefore waits briefly for every visible node, not only
 * for a quorum.
 */

/** A ballot message with a MAC that proves that its sender has the join key. */
const BALLOT: RecordType<{ body: Uint8Array; mac: Uint8Array }> = {
  name: "ballot",
  version: 1,
  payload: z.object({ body: Bytes, mac: Bytes }),
};

/** A member's beacon prevents other nodes from bootstrapping for this many of its beacon periods. */
const MEMBER_BEACONS = 3;

export class GenesisBallot {
  readonly #context: FormationContext;
  readonly #runner: BallotRunner;
  readonly #decided: (record: Uint8Array, now: Instant) => void;
  readonly #addresses = new Map<NodeId, Address>();
  /** This node proposes no cluster before this time, because it may still discover an existing one. */
  #listenUntil: Instant;
  /** When the wait for a DHCP lease ends. It restarts once, when the first candidate shows that the link is up. */
  #leaseWaitUntil: Instant;
  #hasSeenCandidate = false;
  #now: Instant;
  /** The cached result of `candidates`, which a step needs several times. */
  #found:
    { readonly at: Instant; readonly version: number; readonly candidates: readonly Neighbour[] } | undefined;
  /** The node IDs of the candidates at the last check. Undefined before the first. */
  #view: readonly NodeId[] | undefined;
  #viewSince: Instant = 0;

  constructor(context: FormationContext, now: Instant, decided: (record: Uint8Array, now: Instant) => void) {
    this.#context = context;
    this.#now = now;
    this.#listenUntil = now + context.config.listenMs;
    this.#leaseWaitUntil = now + context.config.leaseWaitMs;
    this.#decided = decided;
    const { store } = context;
    this.#runner = new BallotRunner({
      self: context.identity.nodeId,
      rng: context.rng,
      config: context.config,
      rules: context.rules,
      load: () => store.state.genesisBallot,
      save: (genesisBallot) => store.change({ genesisBallot }),
      targets: () => this.candidates(this.#now).map(({ beacon }) => beacon.nodeId),
      electorate: () => this.#electorate(),
      send: (to, message) => this.#send(to, message),
      mayVote: () => store.mayBootstrap,
      chooseValue: () => this.#buildGenesis(),
      decided: (record) => {
        const targets = this.candidates(this.#now);
        decided(record, this.#now);
        for (const { address } of targets) this.announce(address, record);
      },
    });
  }

  get wakeAt(): Instant {
    if (!this.#context.store.mayBootstrap) return Infinity;
    // The wait for a lease needs no timer: the next beacon wakes this node.
    const waits = [this.#listenUntil, this.#stableAt].filter((at) => at > this.#now);
    return Math.min(this.#runner.wakeAt, ...waits);
  }

  /** Lists the other recently seen non-members with the same join key, sorted by node ID. */
  candidates(now: Instant): readonly Neighbour[] {
    const { neighbours, config } = this.#context;
    const { version } = neighbours;
    if (this.#found?.at !== now || this.#found.version !== version) {
      const candidates = neighbours.seenSince(
        now - config.candidateFreshMs,
        ({ keyRelation, clusterId, joinsOnly }) =>
          keyRelation === "same-key" && clusterId === undefined && !joinsOnly,
      );
      this.#found = { at: now, version, candidates };
    }
    return this.#found.candidates;
  }

  /** Whether this node participates in a genesis ballot. */
  get isUnderWay(): boolean {
    return this.#runner.hasAccepted || this.#context.store.state.genesisBallot.promised !== undefined;
  }

  /** Handles a ballot record from the network. Throws a RecordError if it is invalid. */
  receive(bytes: Uint8Array, from: Address, now: Instant): void {
    this.#now = now;
    const { payload, signer } = openRecord(BALLOT, bytes);
    const { joinKey, store, neighbours } = this.#context;
    if (!joinKey.isMac(payload.mac, "ballot", signer, payload.body)) return;
    const message = BallotMessage.parse(decodeCbor(payload.body));
    if (message.kind === "decided") return this.#decided(message.value, now);
    const nodeId = nodeIdOf(signer);
    if (neighbours.isContested(nodeId)) return;
    const { genesis } = store.state;
    // After the decision, respond with its result. The sender is an initial member that was offline, or a node that
    // came too late.
    if (genesis)
      return message.kind === "prepare" || message.kind === "accept"
        ? this.announce(from, genesis)
        : undefined;
    this.#addresses.set(nodeId, from);
    this.#runner.receive(nodeId, message, now);
  }

  drive(now: Instant): void {
    this.#now = now;
    const { store, requiredClusterId } = this.#context;
    if (!store.mayBootstrap || requiredClusterId !== undefined) return this.#runner.stop();
    this.#noteView(now);
    this.#noteNetworks(now);
    this.#runner.drive(now, this.#priority(now));
  }

  /** Sends the decided genesis record to a node. */
  announce(address: Address, record: Uint8Array): void {
    this.#sendTo(address, { kind: "decided", value: record });
  }

  #priority(now: Instant): ProposerPriority {
    const { identity, neighbours, config, store } = this.#context;
    const isMemberNear = neighbours.seenSince(
      now - MEMBER_BEACONS * config.memberBeaconMs,
      ({ keyRelation, clusterId }) => keyRelation === "same-key" && clusterId !== undefined,
    );
    if (isMemberNear.length > 0) this.#listenUntil = now + config.silentClusterMs;
    // Members respond to beacons, so a few without a response mean that there is no cluster.
    if (now < this.#listenUntil) return "none";
    const candidates = this.candidates(now);
    if (!this.#hasEligibleServer(now)) {
      const diagnostic = {
        kind: "no-eligible-server",
        isOptedOut: isOptedOut(this.#context.serverLimits()),
      } as const;
      diagnose(this.#context, diagnostic, now);
    }
    if (!this.#isComplete(now)) {
      // An accepted value may already be decided, and its proposer may be down. A quorum is enough to
      // complete it.
      const isQuorum = candidates.length + 1 >= this.#context.rules.quorum(this.#electorate());
      return store.state.genesisBallot.accepted && isQuorum ? "later" : "none";
    }
    if (now < this.#leaseWaitUntil && needsLease(this.#networks(candidates))) return "none";
    return candidates.every(({ beacon }) => identity.nodeId < beacon.nodeId) ? "first" : "later";
  }

  #hasEligibleServer(now: Instant): boolean {
    return (
      canBeServer(this.#context.serverLimits()) ||
      this.candidates(now).some(({ beacon }) => canBeServer(beacon.serverLimits))
    );
  }

  /** Whether all expected initial members are present. */
  #isComplete(now: Instant): boolean {
    if (!this.#hasEligibleServer(now)) return false;
    const count = this.candidates(now).length + 1;
    const threshold = this.#threshold();
    if (threshold !== undefined)
      return count >= threshold && (count === 1 || this.#context.joinKey.isPresent);
    return now >= this.#stableAt && (count > 1 || !this.#isOtherKeylessNear(now));
  }

  /** Returns the largest `expect` of this node and the candidates, or undefined if none is configured. */
  #threshold(): number | undefined {
    const announced = this.candidates(this.#now).map(({ beacon }) => beacon.expect);
    const numbers = [this.#context.expect, ...announced].filter((number) => number !== undefined);
    return numbers.length > 0 ? Math.max(...numbers) : undefined;
  }

  #electorate(): number {
    return Math.max(this.#threshold() ?? 1, this.#context.store.state.seenCount);
  }

  /** Without `expect`: when the set of candidates will have been stable for long enough. */
  get #stableAt(): Instant {
    const { config } = this.#context;
    return this.#viewSince + (this.#view?.length === 0 ? config.aloneMs : config.stableViewMs);
  }

  /** Nodes without a join key cannot vote together, so none of them bootstraps while it sees another node. */
  #isOtherKeylessNear(now: Instant): boolean {
    const { joinKey, neighbours, config } = this.#context;
    if (joinKey.isPresent) return false;
    return neighbours.seenSince(now - MEMBER_BEACONS * config.memberBeaconMs, () => true).length > 0;
  }

  #noteView(now: Instant): void {
    const { store, expect } = this.#context;
    const candidates = this.candidates(now);
    const isSame =
      this.#view?.length === candidates.length &&
      candidates.every(({ beacon }, at) => beacon.nodeId === this.#view?.[at]);
    if (!isSame) {
      this.#viewSince = now;
      this.#view = candidates.map(({ beacon }) => beacon.nodeId);
    }
    if (candidates.length + 1 > store.state.seenCount) store.change({ seenCount: candidates.length + 1 });
    const other = candidates
      .map(({ beacon }) => beacon.expect)
      .find((number) => number !== undefined && number !== expect);
    if (expect !== undefined && other !== undefined)
      diagnose(this.#context, { kind: "expect-mismatch", own: expect, other }, now);
  }

  #noteNetworks(now: Instant): void {
    const candidates = this.candidates(now);
    if (candidates.length > 0 && !this.#hasSeenCandidate) {
      this.#hasSeenCandidate = true;
      this.#leaseWaitUntil = now + this.#context.config.leaseWaitMs;
    }
    const plans = configuredPlans(this.#networks(candidates)).map(describeAddressPlan);
    if (plans.length > 1) diagnose(this.#context, { kind: "address-plan-conflict", plans }, now);
  }

  /** Builds the genesis record for the current candidates. Returns undefined if some have disappeared. */
  #buildGenesis(): Uint8Array | undefined {
    const { identity, wireguardKey, sealing, rng, wallTime } = this.#context;
    if (!this.#isComplete(this.#now)) return undefined;
    const candidates = this.candidates(this.#now);
    const self = { nodeId: identity.nodeId, wireguardKey, sealingKey: sealing.publicKey };
    const initialMembers: InitialMember[] = [self, ...candidates.map(({ beacon }) => beacon)]
      .filter(isUsable)
      .sort((left, right) => compareText(left.nodeId, right.nodeId))
      .map(({ nodeId, wireguardKey, sealingKey }, at) => ({
        nodeId,
        wireguardKey,
        sealingKey,
        index: at + 1,
      }));
    const addressPlan = this.#chooseAddressPlan(candidates);
    if (!addressPlan) return undefined;
    const servers = this.#chooseServers(initialMembers, candidates);
    if (servers.length === 0) return undefined;
    return createGenesis({
      founders: initialMembers,
      servers,
      addressPlan,
      authority: generateSigningKey(rng),
      ringKey: { id: GENESIS_RING_KEY_ID, key: rng.bytes(32) },
      createdAt: wallTime(),
      rng,
    }).bytes;
  }

  /** The best initial member comes first, and initializes Kubernetes. */
  #chooseServers(
    initialMembers: readonly InitialMember[],
    candidates: readonly Neighbour[],
  ): readonly NodeId[] {
    const { identity, zone, serverLimits, config } = this.#context;
    const self = { nodeId: identity.nodeId, zone, serverLimits: serverLimits() };
    const nodes = new Map(
      [self, ...candidates.map(({ beacon }) => beacon)].map((node) => [node.nodeId, node]),
    );
    const policy = {
      voterCount: () => voterCount(initialMembers.length, config.maxServers),
      rank: (nodeId: NodeId) => serverPenalty(nodes.get(nodeId)?.serverLimits),
      zone: (nodeId: NodeId) => nodes.get(nodeId)?.zone,
    };
    const members = initialMembers
      .filter(({ nodeId }) => canBeServer(nodes.get(nodeId)?.serverLimits))
      .map(({ nodeId }) => ({ nodeId, isAlive: true }));
    return electServers({ members, current: [], policy }).servers;
  }

  /** The networks of this node and of the candidates. */
  #networks(candidates: readonly Neighbour[]): readonly InitialMemberNetworks[] {
    const { lanSubnets, routedSubnets, addressPlan } = this.#context;
    const own = { lanSubnets: lanSubnets(), routedSubnets: routedSubnets(), addressPlan };
    return [own, ...candidates.map(({ beacon }) => beacon)];
  }

  #chooseAddressPlan(candidates: readonly Neighbour[]): AddressPlan | undefined {
    try {
      return initialAddressPlan(this.#networks(candidates));
    } catch (error) {
      diagnose(this.#context, { kind: "no-address-plan", reason: describeError(error) }, this.#now);
      return undefined;
    }
  }

  #send(to: NodeId, message: BallotMessage): void {
    const address = this.#context.neighbours.find(to)?.address ?? this.#addresses.get(to);
    if (address !== undefined) this.#sendTo(address, message);
  }

  #sendTo(address: Address, message: BallotMessage): void {
    const { identity, joinKey, emit } = this.#context;
    const body = encodeCbor(message);
    const mac = joinKey.mac("ballot", identity.publicKey, body);
    // Without a join key, no node would accept the message.
    if (mac) emit({ kind: "send", to: address, bytes: frame(signRecord(BALLOT, { body, mac }, identity)) });
  }
}

/** Whether a node's keys are safe for encryption and signatures. */
function isUsable(node: { nodeId: NodeId; sealingKey: Uint8Array; wireguardKey: Uint8Array }): boolean {
  const { nodeId, sealingKey, wireguardKey } = node;
  return [sealingKey, wireguardKey].every(isUsableAgreementKey) && isSafePublicKey(publicKeyOf(nodeId));
}
