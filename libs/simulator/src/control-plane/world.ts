import { nodeIdOf, type NodeId } from "@cluster-os/identity";
import { randomInteger, seededRng, type Instant, type Rng } from "@cluster-os/std";
import { ModelEtcd, type ModelNode } from "./model.ts";

/** How long the members take to agree that a node has failed. */
const GOSSIP_DELAY_MS = 6_000;
/** etcd's HealthInterval: how long all voters must be connected before a member can be added. */
const HEALTH_INTERVAL_MS = 5_000;

/** The nodes, their network, and the faults injected into both. */
export class World {
  readonly rng: Rng;
  readonly nodes: readonly ModelNode[];
  readonly etcd: ModelEtcd;
  now: Instant = 0;
  crashes = 0;
  readonly #known: ReadonlyMap<NodeId, ModelNode>;
  readonly #unreachableSince = new Map<string, Instant>();
  /** When each pair of etcd members was last disconnected, indexed by rank. */
  readonly #disconnectedAt: readonly Instant[][];

  constructor(seed: number) {
    this.rng = seededRng(seed);
    const size = 1 + randomInteger(this.rng, 9);
    const count = size < 3 ? 1 : size < 7 ? 3 : 3 + 2 * randomInteger(this.rng, 2);
    this.nodes = Array.from({ length: size }, (_, at) => node(at + 1, at < count));
    this.#known = new Map(this.nodes.map((one) => [one.nodeId, one]));
    this.etcd = new ModelEtcd(this.nodes.slice(0, count).map(({ nodeId }) => nodeId));
    for (const one of this.nodes) one.servers = this.etcd.servers;
    this.#disconnectedAt = this.nodes.map(() => this.nodes.map(() => 0));
  }

  find(nodeId: NodeId): ModelNode {
    return this.#known.get(nodeId) as ModelNode;
  }

  isUp(one: ModelNode): boolean {
    return one.isOn && this.now >= one.stalledUntil;
  }

  reaches(one: ModelNode, other: ModelNode): boolean {
    return this.isUp(one) && this.isUp(other) && one.group === other.group;
  }

  /** Whether the node runs an etcd member. It may not know that the member has been removed. */
  hasMember(one: ModelNode): boolean {
    return one.role === "server" || ["copying", "unrecorded"].includes(one.joining);
  }

  /** Whether the etcd member on `nodeId` responds to the given node. */
  responds(client: ModelNode, nodeId: NodeId): boolean {
    const other = this.find(nodeId);
    return this.reaches(client, other) && this.hasMember(other);
  }

  /** Whether the node reaches a majority of the voters. */
  reachesMajority(client: ModelNode): boolean {
    return this.etcd.hasMajority((nodeId) => this.responds(client, nodeId));
  }

  /** Whether the node reaches a majority of the voters that would remain without it. */
  isMajorityWithout(one: ModelNode): boolean {
    const others = this.etcd.voters.filter((nodeId) => nodeId !== one.nodeId);
    return others.filter((nodeId) => this.responds(one, nodeId)).length * 2 > others.length;
  }

  /** Whether the node's etcd member accepts a new member, which needs a stable connection to all voters. */
  mayAnnounce(server: ModelNode): boolean {
    const { etcd } = this;
    return etcd.voters.every((nodeId) => {
      const other = this.find(nodeId);
      return (
        other === server || this.now - (this.#row(server)[other.rank - 1] as Instant) > HEALTH_INTERVAL_MS
      );
    });
  }

  /** Records which members are connected. Call it once a second. */
  watchConnections(): void {
    for (const one of this.nodes) {
      for (const other of this.nodes) {
        const isConnected = this.hasMember(one) && this.responds(one, other.nodeId);
        if (!isConnected) this.#row(one)[other.rank - 1] = this.now;
      }
    }
  }

  /** Whether gossip reports `other` as failed. Gossip lags behind the real state. */
  isFailed(client: ModelNode, other: ModelNode): boolean {
    const key = `${client.rank}>${other.rank}`;
    if (this.reaches(client, other)) this.#unreachableSince.delete(key);
    else if (!this.#unreachableSince.has(key)) this.#unreachableSince.set(key, this.now);
    return this.now - (this.#unreachableSince.get(key) ?? this.now) >= GOSSIP_DELAY_MS;
  }

  /** Whether any partition has a majority of the voters running. */
  get hasQuorum(): boolean {
    return this.nodes.some((one) => one.role === "server" && this.reachesMajority(one));
  }

  /** Injects one second's faults, but never more than the current voters tolerate. */
  injectFaults(): void {
    for (const one of this.nodes) this.#change(one);
    if (this.#chance(400)) this.#splitOrHeal();
  }

  /** Restores power and the network, except on permanently failed nodes. */
  endFaults(): void {
    for (const one of this.nodes) {
      if (!one.isDestroyed) one.isOn = true;
      one.group = 0;
      one.stalledUntil = 0;
    }
  }

  #row(one: ModelNode): Instant[] {
    return this.#disconnectedAt[one.rank - 1] as Instant[];
  }

  #change(one: ModelNode): void {
    if (!one.isOn) {
      if (!one.isDestroyed && this.#chance(90)) one.isOn = true;
      return;
    }
    if (this.#chance(600)) return this.#try(one, () => this.#crash(one));
    if (this.#chance(500)) {
      const length = 1_000 * (1 + randomInteger(this.rng, 40));
      return this.#try(one, () => (one.stalledUntil = this.now + length));
    }
    if (this.#chance(4_000)) one.isRetiring = !one.isRetiring;
  }

  #crash(one: ModelNode): void {
    this.crashes += 1;
    one.isOn = false;
    one.isDestroyed = this.#chance(3);
    // A voter's data and membership survive a power loss.
    if (one.joining !== "unrecorded") one.joining = "no";
  }

  /** Applies a fault, and undoes it if it costs the quorum, because no autopilot could survive that. */
  #try(one: ModelNode, action: () => void): void {
    const before = { ...one };
    const { crashes } = this;
    const had = this.hasQuorum;
    action();
    if (!had || this.hasQuorum) return;
    Object.assign(one, before);
    this.crashes = crashes;
  }

  #splitOrHeal(): void {
    const before = this.nodes.map(({ group }) => group);
    const isWhole = before.every((group) => group === 0);
    const had = this.hasQuorum;
    for (const one of this.nodes) one.group = isWhole ? randomInteger(this.rng, 2) : 0;
    if (had && !this.hasQuorum) for (const [at, one] of this.nodes.entries()) one.group = before[at] ?? 0;
  }

  #chance(oneIn: number): boolean {
    return randomInteger(this.rng, oneIn) === 0;
  }
}

function node(rank: number, isServer: boolean): ModelNode {
  return {
    nodeId: nodeIdOf(new Uint8Array(32).fill(rank)),
    rank,
    isOn: true,
    isDestroyed: false,
    stalledUntil: 0,
    group: 0,
    isRetiring: false,
    role: isServer ? "server" : "worker",
    epoch: 0,
    servers: [],
    joining: "no",
    stepAt: 0,
  };
}
