import type { DissolutionPayload, Genesis, JoinKeyPayload, Roster } from "@cluster-os/admission";
import type { NodeId } from "@cluster-os/identity";
import {
  MEMBERSHIP_KIND,
  type Address,
  type ClusterRecord,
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
import { JOIN_KEY_KEY } from "../admission/join-key-store.ts";
import type { OtherCluster } from "../merge/report-exchange.ts";
import type {
  NodeProtocolEffect,
  NodeProtocolInput,
  NodeProtocolOptions,
  NodeProtocolStatus,
} from "./node-protocol-interface.ts";
import { openMembership } from "./open-membership.ts";
import { PeerRegistry } from "../discovery/peer-registry.ts";
import { ownRelease } from "../discovery/release.ts";
import { ROLES_KEY } from "../records/roles-store.ts";
import { SAFE_RULES } from "../rules.ts";
import { SelfDescription } from "./self-description.ts";
import { openNodeStore, type NodeStore } from "../state.ts";
import { nodeStatus, ringKeyStatus } from "./status.ts";
import { isFormationTopic } from "../topic.ts";

/**
 * One node's whole protocol before Kubernetes, without I/O: formation until it is a member, then membership,
 * linked by admission records. `step(input, now)` returns the effects in the order in which to execute them.
 * Call it with `wake` after construction and at `wakeAt`.
 */
export class NodeProtocol {
  readonly #options: NodeProtocolOptions;
  readonly #config: FormationConfig;
  readonly #store: NodeStore;
  readonly #formation: Formation;
  readonly #peers: PeerRegistry;
  readonly #self: SelfDescription;
  #membership: Membership | undefined;
  #lanSubnets: readonly string[];
  #routedSubnets: readonly string[];
  #effects: NodeProtocolEffect[] = [];
  #now: Instant;
  #isStarted = false;
  /** Set after `forget-cluster`, so that no later message can restore the cluster. */
  #isForgotten = false;

  /** Throws a NodeStateError if `state` is damaged. */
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
    this.#peers = new PeerRegistry({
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
      requiredClusterId: options.requiredClusterId,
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
    // Check this first, because garbage can arrive at tens of thousands of messages per second.
    const isGossip = input.kind === "datagram" && input.bytes[0] === MEMBERSHIP_KIND;
    if (this.#isForgotten || (isGossip && this.#membership?.refuses(input.bytes))) return [];
    this.#now = now;
    this.#effects = [];
    this.#isStarted = true;
    this.#take(input);
    if (!this.#isForgotten) this.#runFormation({ kind: "wake" });
    // Stop without announcing it. The members that need to know already do.
    if (this.#isForgotten || this.#formation.isRevoked || this.#formation.hasYielded)
      this.#membership = undefined;
    if (this.#membership && now >= this.#membership.wakeAt) this.#runMembership({ kind: "wake" });
    if (this.#self.followLifecycle()) this.#describe();
    const state = this.#store.takeDue(now);
    // Persist first, so that no message leaves before its Paxos promises are on disk.
    return state ? [{ kind: "persist", state }, ...this.#effects] : this.#effects;
  }

  /** Whether a message can be dropped unread, based on up to 128 of its first bytes. */
  refuses(start: Uint8Array): boolean {
    if (start[0] === MEMBERSHIP_KIND) return this.#membership?.refuses(start) ?? true;
    const record = unframe(start);
    return record === undefined || recordName(record) === undefined;
  }

  /** Whether this host (an address without a port) is a member's current or last known address. */
  isMemberAt(host: string): boolean {
    return this.#peers.isAnyAt(host, this.members());
  }

  get wakeAt(): Instant {
    if (!this.#isStarted) return this.#now;
    if (this.#isForgotten) return Infinity;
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
   * Returns the counters since the process started, with names such as "membership.replayed". Membership's
   * counters are absent until this node is a member.
   */
  counters(): Readonly<Record<string, number>> {
    const named = (core: string, counts: object | undefined): [string, number][] =>
      Object.entries(counts ?? {}).map(([name, count]) => [`${core}.${name}`, count as number]);
    return Object.fromEntries<number>([
      ...named("formation", this.#formation.counters()),
      ...named("membership", this.#membership?.counters()),
    ]);
  }

  /** Undefined until this node is a member. */
  get genesis(): Genesis | undefined {
    return this.#formation.ledger?.genesis;
  }

  /** The control-plane servers as far as this node knows. Empty until it is a member. */
  get servers(): readonly NodeId[] {
    return this.#formation.ledger?.servers ?? [];
  }

  /** The admitted nodes and their indexes. Undefined until this node is a member. */
  get roster(): Roster | undefined {
    return this.#formation.ledger?.roster;
  }

  /** The authority key's seed, on a server. */
  get authoritySeed(): Uint8Array | undefined {
    return this.#store.state.authoritySeed;
  }

  /** The current join key, if there was a rotation. */
  get joinKeyInForce(): JoinKeyPayload | undefined {
    return this.#formation.ledger?.joinKey.current;
  }

  /** The other visible clusters with the same join key, with their latest status reports. */
  get otherClusters(): readonly OtherCluster[] {
    return this.#formation.otherClusters(this.#now);
  }

  /** The clusters that are known to have merged into another. */
  get dissolutions(): readonly DissolutionPayload[] {
    return this.#formation.ledger?.dissolutions.all ?? [];
  }

  /** Whether a join key no longer admits nodes without approval. */
  isRetired(joinKeyId: string): boolean {
    return this.#formation.ledger?.isRetired(joinKeyId) ?? false;
  }

  /** The IDs of the known join keys that admit a node without approval. */
  get joinKeyIds(): readonly string[] {
    return this.#formation.joinKeyIds;
  }

  /** Lists the members, including this node. Empty until this node is a member. */
  members(): readonly Member[] {
    return this.#membership?.members() ?? [];
  }

  facts(): ReadonlyMap<string, ClusterRecord> {
    return this.#membership?.facts() ?? new Map<string, ClusterRecord>();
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
    if (!this.#formation.ledger?.hasMerged) return;
    const key = this.joinKeyInForce?.key;
    this.#store.forgetCluster(key && { insteadOf: new JoinKey(this.#options.joinKey).id, key });
    this.#isForgotten = true;
  }

  #runFormation(input: FormationInput): void {
    for (const effect of this.#formation.step(input, this.#now)) this.#applyFormation(effect);
  }

  #applyFormation(effect: FormationEffect): void {
    switch (effect.kind) {
      case "admitted":
        return this.#becomeMember(effect.genesis, effect.seeds);
      case "send-to-member":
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
    const { identity, seeds: configured = [] } = this.#options;
    const { bootCounter, peers } = this.#store.state;
    const ledger = this.#formation.ledger;
    invariant(ledger, "formation has a ledger once it reports that this node is admitted");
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
    this.#runMembership({ kind: "join", seeds: [...seeds, ...configured], peers });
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
    this.#runMembership({ kind: "describe", description: this.#self.publish() });
  }
}
