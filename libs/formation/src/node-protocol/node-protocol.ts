import type { DissolutionPayload, Genesis, JoinKeyPayload, Roster } from "@cluster-os/admission";
import type { NodeId } from "@cluster-os/identity";
import {
  MEMBERSHIP_KIND,
  type Address,
  type Fact,
  type Member,
  type Membership,
  type MembershipEffect,
  type MembershipInput,
} from "@cluster-os/membership";
import { invariant, type Instant } from "@cluster-os/std";
import { DEFAULT_FORMATION_CONFIG, type FormationConfig } from "../config.ts";
import type { FormationEffect } from "../effect.ts";
import { Formation } from "../formation.ts";
import type { FormationInput } from "../formation-interface.ts";
import { recordName, unframe } from "../records/frame.ts";
import { JoinKey } from "../admission/join-key.ts";
import { ownJoinKey } from "../admission/join-keys.ts";
import { JOIN_KEY_KEY } from "../admission/join-key-book.ts";
import type { OtherCluster } from "../merge/meetings.ts";
import type {
  NodeProtocolEffect,
  NodeProtocolInput,
  NodeProtocolOptions,
  NodeProtocolStatus,
} from "./node-protocol-interface.ts";
import { openMembership } from "./open-membership.ts";
import { PeerBook } from "../discovery/peer-book.ts";
import { ownRelease } from "../discovery/release.ts";
import { ROLES_KEY } from "../records/roles-book.ts";
import { SAFE_RULES } from "../rules.ts";
import { SelfDescription } from "./self-description.ts";
import { openNodeStore, type NodeStore } from "../state.ts";
import { nodeStatus, ringKeyStatus } from "./status.ts";
import { isFormationTopic } from "../topic.ts";

/**
 * One node's whole protocol before Kubernetes: formation until it is a member, then membership, with admission facts
 * between them. Sans-I/O: `step(input, now)` returns the effects, in the order in which they are to be carried out;
 * call it with `wake` at construction and when the time is `wakeAt`.
 */
export class NodeProtocol {
  readonly #options: NodeProtocolOptions;
  readonly #config: FormationConfig;
  readonly #store: NodeStore;
  readonly #formation: Formation;
  readonly #peers: PeerBook;
  readonly #self: SelfDescription;
  #membership: Membership | undefined;
  #lanSubnets: readonly string[];
  #routedSubnets: readonly string[];
  #effects: NodeProtocolEffect[] = [];
  #now: Instant;
  #isStarted = false;
  /** The cluster is forgotten: nothing that is heard may bring it back. */
  #isOver = false;

  /** Throws a NodeStateError when `state` is damaged. */
  constructor(options: NodeProtocolOptions) {
    this.#options = options;
    this.#now = options.now;
    this.#config = { ...DEFAULT_FORMATION_CONFIG, ...options.config };
    this.#self = new SelfDescription({
      ...options,
      ledger: () => this.#formation.ledger,
      replacesUnfitServers: () => this.#store.state.replacesUnfitServers === true,
    });
    this.#lanSubnets = options.lanSubnets;
    this.#routedSubnets = options.routedSubnets ?? [];
    this.#store = openNodeStore(options.state, options.wallTime);
    const { lazyPersistMs } = this.#config;
    this.#peers = new PeerBook({
      self: options.identity.nodeId,
      store: this.#store,
      lazyPersistMs,
      isAdmitted: (nodeId) => this.roster?.isAdmitted(nodeId) ?? false,
    });
    this.#formation = new Formation({
      identity: options.identity,
      wireguardKey: options.wireguardKey,
      sealing: options.sealing,
      joinKey: ownJoinKey(options.joinKey, this.#store.state),
      expect: options.expect,
      zone: options.description.zone,
      release: ownRelease(options.description.version),
      serverLimits: () => this.#self.serverLimits,
      rng: options.rng,
      wallTime: options.wallTime,
      config: this.#config,
      rules: { ...SAFE_RULES, ...options.rules },
      store: this.#store,
      lanSubnets: () => this.#lanSubnets,
      routedSubnets: () => this.#routedSubnets,
      addressPlan: options.addressPlan,
      seeds: options.seeds ?? [],
      peers: () => this.#peers.among(this.members(), this.servers),
      now: options.now,
    });
  }

  step(input: NodeProtocolInput, now: Instant): readonly NodeProtocolEffect[] {
    // Before anything else is looked at: garbage may come by the ten thousand a second.
    const isGossip = input.kind === "datagram" && input.bytes[0] === MEMBERSHIP_KIND;
    if (this.#isOver || (isGossip && this.#membership?.refuses(input.bytes))) return [];
    this.#now = now;
    this.#effects = [];
    this.#isStarted = true;
    this.#take(input);
    if (!this.#isOver) this.#runFormation({ kind: "wake" });
    // Nobody is told: those who may know do, and the others are no longer this machine's business.
    if (this.#isOver || this.#formation.isRevoked || this.#formation.hasYielded) this.#membership = undefined;
    if (this.#membership && now >= this.#membership.wakeAt) this.#runMembership({ kind: "wake" });
    if (this.#self.followLifecycle()) this.#describe();
    const state = this.#store.takeDue(now);
    // Promises first: nothing of this step leaves before they are on disk.
    return state ? [{ kind: "persist", state }, ...this.#effects] : this.#effects;
  }

  /** Whether nothing comes of a message that begins so (with its first 128 bytes, if it has as many): then it need not be read. */
  refuses(start: Uint8Array): boolean {
    if (start[0] === MEMBERSHIP_KIND) return this.#membership?.refuses(start) ?? true;
    const record = unframe(start);
    return record === undefined || recordName(record) === undefined;
  }

  /** Whether a member is at this host (an address without its port), or was when it was last heard. */
  isMemberAt(host: string): boolean {
    return this.#peers.isAnyAt(host, this.members());
  }

  get wakeAt(): Instant {
    if (!this.#isStarted) return this.#now;
    if (this.#isOver) return Infinity;
    return Math.min(this.#formation.wakeAt, this.#membership?.wakeAt ?? Infinity, this.#store.wakeAt);
  }

  get status(): NodeProtocolStatus {
    return nodeStatus({
      ...this.#options,
      formation: this.#formation,
      lifecycle: this.#isStarted ? this.#self.lifecycle : "init",
      hasAuthorityKey: this.authoritySeed !== undefined,
      now: this.#now,
    });
  }

  /**
   * Counts since the start, by the name of the core and of what is counted: "membership.replayed". Those of membership
   * are absent until this machine is a member.
   */
  counters(): Readonly<Record<string, number>> {
    const named = (core: string, counts: object | undefined): [string, number][] =>
      Object.entries(counts ?? {}).map(([name, count]) => [`${core}.${name}`, count as number]);
    return Object.fromEntries<number>([
      ...named("formation", this.#formation.counters()),
      ...named("membership", this.#membership?.counters()),
    ]);
  }

  /** Undefined until this machine is a member. */
  get genesis(): Genesis | undefined {
    return this.#formation.ledger?.genesis;
  }

  /** Who is to run the control plane, as far as this machine knows; empty until it is a member. */
  get servers(): readonly NodeId[] {
    return this.#formation.ledger?.servers ?? [];
  }

  /** Who is admitted, under which index; undefined until this machine is a member. */
  get roster(): Roster | undefined {
    return this.#formation.ledger?.roster;
  }

  /** The authority key's seed, on a server. */
  get authoritySeed(): Uint8Array | undefined {
    return this.#store.state.authoritySeed;
  }

  /** The join key in force, if there was a rotation. */
  get joinKeyInForce(): JoinKeyPayload | undefined {
    return this.#formation.ledger?.joinKey.inForce;
  }

  /** Other clusters under the same join key that are heard, with what they last said of themselves. */
  get otherClusters(): readonly OtherCluster[] {
    return this.#formation.otherClusters(this.#now);
  }

  /** The clusters that dissolved, as far as this machine knows. */
  get dissolutions(): readonly DissolutionPayload[] {
    return this.#formation.ledger?.dissolutions.all ?? [];
  }

  /** Whether a join key admits nobody unattended any more. */
  isRetired(joinKeyId: string): boolean {
    return this.#formation.ledger?.isRetired(joinKeyId) ?? false;
  }

  /** IDs of the join keys by which a machine is admitted unattended, as far as this one knows. */
  get joinKeyIds(): readonly string[] {
    return this.#formation.joinKeyIds;
  }

  /** Empty until this machine is a member; then with this machine itself. */
  members(): readonly Member[] {
    return this.#membership?.members() ?? [];
  }

  facts(): ReadonlyMap<string, Fact> {
    return this.#membership?.facts() ?? new Map<string, Fact>();
  }

  #take(input: NodeProtocolInput): void {
    switch (input.kind) {
      case "wake":
        return;
      case "datagram":
        if (input.bytes[0] === MEMBERSHIP_KIND) return this.#runMembership(input);
        return this.#runFormation(input);
      case "describe":
        this.#self.change(input.description);
        return this.#describe();
      case "lan-subnets":
        this.#lanSubnets = input.lanSubnets;
        this.#routedSubnets = input.routedSubnets ?? [];
        return;
      case "forget-cluster":
        return this.#forgetCluster();
      case "authority":
        if (this.#formation.ledger?.isAuthoritySeed(input.seed))
          this.#store.change({ authoritySeed: input.seed });
        return;
      case "forget-authority":
        return this.#store.change({ authoritySeed: undefined });
      case "roles":
        return this.#publish(ROLES_KEY, this.#formation.ledger?.roles.sign(input));
      case "join-key":
        return this.#publish(JOIN_KEY_KEY, this.#formation.ledger?.joinKey.sign(input));
      case "send-message":
      case "publish-fact":
      case "leave":
        return this.#runMembership(input);
      default:
        return this.#runFormation(input);
    }
  }

  #forgetCluster(): void {
    if (!this.#formation.ledger?.isDissolved) return;
    const key = this.joinKeyInForce?.key;
    this.#store.forgetCluster(key && { insteadOf: new JoinKey(this.#options.joinKey).id, key });
    this.#isOver = true;
  }

  #runFormation(input: FormationInput): void {
    for (const effect of this.#formation.step(input, this.#now)) this.#applyFormation(effect);
  }

  #applyFormation(effect: FormationEffect): void {
    switch (effect.kind) {
      case "admitted":
        return this.#becomeMember(effect.genesis, effect.seeds);
      case "tell":
        return this.#runMembership({ ...effect, kind: "send-message" });
      case "meet":
        return this.#runMembership(effect);
      case "ring-keys":
        return this.#useRing();
      case "publish":
        return this.#runMembership({ ...effect, kind: "publish-fact" });
      default:
        this.#effects.push(effect);
    }
  }

  #runMembership(input: MembershipInput): void {
    for (const effect of this.#membership?.step(input, this.#now) ?? []) this.#applyMembership(effect);
  }

  #applyMembership(effect: MembershipEffect): void {
    switch (effect.kind) {
      case "member-changed":
        this.#peers.remember(effect.member, this.#now);
        this.#effects.push(effect);
        return;
      case "message": {
        const { topic } = effect;
        if (isFormationTopic(topic)) return this.#runFormation({ ...effect, topic });
        this.#effects.push(effect);
        return;
      }
      case "unknown-ring-key":
        return this.#runFormation(effect);
      default:
        this.#effects.push(effect);
    }
  }

  #becomeMember(genesis: Genesis, seeds: readonly Address[]): void {
    const { identity, seeds: given = [] } = this.#options;
    const { bootCounter, peers } = this.#store.state;
    const ledger = this.#formation.ledger;
    invariant(ledger, "formation holds the ledger of the cluster that it says this machine is a member of");
    this.#membership = openMembership({
      node: this.#options,
      ledger,
      bootCounter,
      description: this.#self.whole,
      now: this.#now,
      persistBy: () => this.#now + this.#config.lazyPersistMs,
    });
    for (const { key, bytes } of ledger.statements())
      this.#runMembership({ kind: "publish-fact", key, bytes });
    this.#peers.found(seeds);
    this.#runMembership({ kind: "join", seeds: [...seeds, ...given], peers });
    this.#effects.push({
      kind: "admitted",
      clusterId: genesis.clusterId,
      genesis: genesis.payload,
      index: ledger.roster.indexOf(identity.nodeId) ?? 0,
      isFounder: ledger.roster.isFounder(identity.nodeId),
    });
    const { ring } = ledger.ring;
    if (ring.newestRecord) this.#effects.push({ kind: "ring-key", ringKey: ringKeyStatus(ring) });
  }

  #useRing(): void {
    const ledger = this.#formation.ledger;
    if (!ledger) return;
    this.#runMembership({ kind: "ring-keys", ringKeys: ledger.ring.ring.sealingLast });
    this.#describe();
    this.#effects.push({ kind: "ring-key", ringKey: ringKeyStatus(ledger.ring.ring) });
  }

  #publish(key: string, bytes: Uint8Array | undefined): void {
    if (bytes) this.#runMembership({ kind: "publish-fact", key, bytes });
  }

  #describe(): void {
    this.#runMembership({ kind: "describe", description: this.#self.say() });
  }
}
