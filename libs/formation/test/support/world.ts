import {
  generateAgreementKey,
  generateIdentity,
  type AgreementKey,
  type Identity,
  type NodeId,
} from "@cluster-os/identity";
import type { AddressPlan } from "@cluster-os/mesh";
import { seededRng, type Instant } from "@cluster-os/std";
import { DEFAULT_FORMATION_CONFIG, type FormationConfig } from "../../src/config.ts";
import type { Peer } from "../../src/context.ts";
import type { FormationEffect } from "../../src/effect.ts";
import { Formation } from "../../src/formation.ts";
import type { FormationInput } from "../../src/formation-interface.ts";
import { JoinKey } from "../../src/admission/join-key.ts";
import { SAFE_RULES } from "../../src/rules.ts";
import { decodeNodeState, encodeNodeState, NodeStore } from "../../src/state.ts";

export const JOIN_KEY = new Uint8Array(32).fill(5);

export interface TestNodeOptions {
  readonly expect?: number;
  readonly requiredClusterId?: string | undefined;
  readonly zone?: string;
  readonly serverLimits?: readonly string[];
  /** Undefined selects the shared test key, and "none" selects no key. */
  readonly joinKey?: Uint8Array | "none";
  readonly lanSubnets?: readonly string[];
  readonly routedSubnets?: readonly string[];
  readonly addressPlan?: AddressPlan;
  /** The number of the node whose keys it uses. By default, its own. */
  readonly keysOf?: number;
}

/** One node of a {@link World}: a Formation, its disk and all its effects. */
export class TestNode {
  readonly address: string;
  readonly identity: Identity;
  readonly sealing: AgreementKey;
  readonly effects: FormationEffect[] = [];
  readonly options: TestNodeOptions;
  formation!: Formation;
  store!: NodeStore;
  disk: Uint8Array | undefined;
  isUp = false;

  constructor(number: number, options: TestNodeOptions) {
    const rng = seededRng(100 + (options.keysOf ?? number));
    this.address = `10.0.0.${number}:8686`;
    this.options = options;
    this.identity = generateIdentity(rng);
    this.sealing = generateAgreementKey(rng);
  }

  get nodeId(): NodeId {
    return this.identity.nodeId;
  }

  of<Kind extends FormationEffect["kind"]>(kind: Kind): Extract<FormationEffect, { kind: Kind }>[] {
    return this.effects.filter(
      (effect): effect is Extract<FormationEffect, { kind: Kind }> => effect.kind === kind,
    );
  }

  get clusterId(): string | undefined {
    return this.formation.ledger?.genesis.clusterId;
  }
}

/**
 * Nodes on one perfect LAN in virtual time, for testing formation alone. It stands in for membership: running
 * nodes are alive, and messages and records always arrive. libs/simulator tests the combination.
 */
export class World {
  readonly nodes: TestNode[] = [];
  readonly config: FormationConfig;
  now: Instant = 0;
  /** Whether one node's messages reach another. */
  isLinked: (from: TestNode, to: TestNode) => boolean = () => true;
  #queue: { readonly at: Instant; readonly run: () => void }[] = [];

  constructor(config: Partial<FormationConfig> = {}) {
    this.config = { ...DEFAULT_FORMATION_CONFIG, ...config };
  }

  add(options: TestNodeOptions = {}): TestNode {
    const node = new TestNode(this.nodes.length + 1, options);
    this.nodes.push(node);
    this.start(node);
    return node;
  }

  start(node: TestNode): void {
    const number = this.nodes.indexOf(node) + 1;
    const {
      joinKey,
      expect,
      zone,
      lanSubnets = ["10.0.0.0/24"],
      routedSubnets = [],
      addressPlan,
    } = node.options;
    node.store = new NodeStore(decodeNodeState(node.disk));
    node.store.change({ bootCounter: node.store.state.bootCounter + 1 });
    node.formation = new Formation({
      identity: node.identity,
      wireguardKey: generateAgreementKey(seededRng(500 + number)).publicKey,
      sealing: node.sealing,
      joinKey: new JoinKey(joinKey === "none" ? undefined : (joinKey ?? JOIN_KEY)),
      expect,
      requiredClusterId: node.options.requiredClusterId,
      zone,
      serverLimits: () => node.options.serverLimits,
      rng: seededRng(number * 1000 + node.store.state.bootCounter),
      wallTime: () => 1_700_000_000_000 + this.now,
      config: this.config,
      rules: SAFE_RULES,
      store: node.store,
      lanSubnets: () => lanSubnets,
      routedSubnets: () => routedSubnets,
      addressPlan,
      seeds: [],
      peers: () => this.#peersOf(node),
      now: this.now,
    });
    node.isUp = true;
    this.feed(node, { kind: "wake" });
  }

  stop(node: TestNode): void {
    node.isUp = false;
  }

  feed(node: TestNode, input: FormationInput): void {
    if (!node.isUp) return;
    const effects = node.formation.step(input, this.now);
    if (node.store.takeDue(Infinity)) node.disk = encodeNodeState(node.store.state);
    node.effects.push(...effects);
    for (const effect of effects) this.#apply(node, effect);
  }

  /** Advances virtual time. */
  run(ms: number): void {
    const end = this.now + ms;
    for (;;) {
      const wakeAt = Math.min(
        ...this.nodes.filter(({ isUp }) => isUp).map(({ formation }) => formation.wakeAt),
      );
      this.#queue.sort((left, right) => left.at - right.at);
      const next = Math.min(wakeAt, this.#queue[0]?.at ?? Infinity);
      if (next > end) break;
      this.now = Math.max(this.now, next);
      if (this.#queue[0] && this.#queue[0].at <= this.now) {
        this.#queue.shift()?.run();
        continue;
      }
      for (const node of this.nodes) {
        if (node.isUp && node.formation.wakeAt <= this.now) this.feed(node, { kind: "wake" });
      }
    }
    this.now = end;
  }

  /** Advances virtual time until the condition is true. Throws after `limitMs`. */
  runUntil(isDone: () => boolean, limitMs = 60_000): void {
    const end = this.now + limitMs;
    while (!isDone()) {
      if (this.now >= end) throw new Error(`the condition was still false after ${limitMs} ms`);
      this.run(50);
    }
  }

  #apply(node: TestNode, effect: FormationEffect): void {
    switch (effect.kind) {
      case "send":
        return this.#deliver(node, effect.bytes, (to) => to.address === effect.to);
      case "multicast":
        return this.#deliver(node, effect.bytes, (to) => to !== node);
      case "send-to-member":
        for (const to of this.nodes) {
          if (to.nodeId !== effect.to || !this.isLinked(node, to)) continue;
          const { topic, body } = effect;
          this.#later(() => this.feed(to, { kind: "message", from: node.nodeId, topic, body }));
        }
        return;
      case "publish":
        for (const to of this.nodes) {
          if (to === node || !this.isLinked(node, to)) continue;
          this.#later(() => {
            if (to.isUp) to.formation.ledger?.learn(effect, this.now);
          });
        }
        return;
      default:
        return;
    }
  }

  #deliver(from: TestNode, bytes: Uint8Array, isRecipient: (node: TestNode) => boolean): void {
    for (const to of this.nodes) {
      if (!isRecipient(to) || !this.isLinked(from, to)) continue;
      this.#later(() => this.feed(to, { kind: "datagram", from: from.address, bytes }));
    }
  }

  #later(action: () => void): void {
    this.#queue.push({ at: this.now + 1, run: action });
  }

  #peersOf(node: TestNode): Peer[] {
    const ledger = node.formation.ledger;
    if (!ledger) return [];
    return this.nodes
      .filter((other) => other !== node && ledger.roster.isAdmitted(other.nodeId))
      .map((other) => ({
        nodeId: other.nodeId,
        address: other.address,
        isAlive: other.isUp && other.clusterId === ledger.genesis.clusterId && this.isLinked(other, node),
        isServer: ledger.genesis.payload.servers.includes(other.nodeId),
      }));
  }
}
