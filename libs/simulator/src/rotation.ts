import { decodeNodeState, type NodeProtocolEffect, type NodeProtocolInput } from "@cluster-os/formation";
import type { NodeId } from "@cluster-os/identity";
import { describeError, randomInteger, seededRng, type Instant, type Rng } from "@cluster-os/std";
import { Eavesdropper } from "./eavesdropper.ts";
import { EventQueue } from "./event-queue.ts";
import { SimulationError } from "./options.ts";
import { SimulatedNetwork, type Packet, type Conditions } from "./network.ts";
import { installFastCrypto } from "./quick-crypto.ts";
import { SimulatedNode } from "./simulated-node.ts";

export interface RotationOptions {
  readonly seed: number;
  /** At least 4: three servers, and one node that can be absent or revoked. */
  readonly machines: number;
  /** The fraction of datagrams that are lost, from the first rotation on. Defaults to 0. */
  readonly loss?: number;
  /** False runs the same scenario without rotations, as a control. */
  readonly rotates?: boolean;
}

export interface RotationOutcome {
  readonly rotations: number;
  /** The longest virtual time from a rotation request until all present members encrypt with the new key. */
  readonly longestMs: Instant;
  /** How often a present member was suspected, and how often one was declared failed. */
  readonly suspicions: number;
  readonly falseDeaths: number;
  /** The number of messages that the revoked node captured after the rotation that excluded it. */
  readonly overheard: number;
}

const ROUND_LIMIT_MS = 90_000;
const QUIET_MS = 6_000;

/**
 * Simulates ring key rotations: by one or several servers at once, while a member is absent, and after the
 * revocation of a node that keeps running with its keys. Throws a SimulationError if a member misses the new
 * key or the revoked node gets it.
 */
export function simulateRotation(options: RotationOptions): RotationOutcome {
  installFastCrypto();
  try {
    return new RotationRun(options).run();
  } catch (cause) {
    throw new SimulationError(`seed ${options.seed}: ${describeError(cause)}`, { cause });
  }
}

class RotationRun {
  readonly #options: RotationOptions;
  readonly #rng: Rng;
  readonly #queue = new EventQueue();
  readonly #network: SimulatedNetwork;
  readonly #nodes: readonly SimulatedNode[];
  readonly #wakes = new Map<number, Instant>();
  /** Absent or revoked nodes. Suspicions by them or about them are not counted. */
  readonly #excused = new Set<NodeId>();
  #eavesdropper: Eavesdropper | undefined;
  #now: Instant = 0;
  #rotations = 0;
  #longestMs = 0;
  #suspicions = 0;
  #falseDeaths = 0;
  #isWatched = false;

  constructor(options: RotationOptions) {
    this.#options = options;
    this.#rng = seededRng(options.seed);
    this.#network = new SimulatedNetwork(this.#rng, conditions(0));
    this.#nodes = Array.from(
      { length: options.machines },
      (_, index) =>
        new SimulatedNode({
          number: index + 1,
          seed: options.seed,
          expect: options.machines,
          seeds: [],
        }),
    );
  }

  run(): RotationOutcome {
    for (const node of this.#nodes) this.#queue.put(500 * this.#rng.fraction(), () => this.#start(node));
    this.#runUntil("all are members", () => this.#nodes.every((one) => this.#seesAll(one)));
    this.#runFor(QUIET_MS);
    this.#network.conditions = conditions(this.#options.loss ?? 0);
    this.#isWatched = true;
    this.#rotateTogether();
    this.#rotateWithoutOne();
    this.#rotateAgainstOne();
    return {
      rotations: this.#rotations,
      longestMs: this.#longestMs,
      suspicions: this.#suspicions,
      falseDeaths: this.#falseDeaths,
      overheard: this.#eavesdropper?.overheard ?? 0,
    };
  }

  /** Rotates on one server, or on several at once. */
  #rotateTogether(): void {
    const servers = this.#servers();
    this.#rotate(servers.slice(0, 1 + randomInteger(this.#rng, servers.length)), this.#nodes);
    this.#runFor(QUIET_MS * this.#rng.fraction());
  }

  /** Rotates while one node is down or partitioned, possibly for longer than old keys stay valid. */
  #rotateWithoutOne(): void {
    const away = this.#anyWorker();
    const others = this.#nodes.filter((node) => node !== away);
    const isDown = this.#rng.fraction() < 0.5;
    this.#excused.add(away.nodeId);
    if (isDown) away.crash();
    else for (const other of others) this.#cut(away, other, "cut");
    this.#runFor(1_000 + 20_000 * this.#rng.fraction());
    this.#rotate(this.#servers().slice(0, 1), others);
    this.#runFor(90_000 * this.#rng.fraction());
    // When the sides reconnect, they gossip their stale views of each other, which must not be counted.
    this.#isWatched = false;
    if (isDown) this.#start(away);
    else for (const other of others) this.#cut(away, other, "restore");
    this.#runUntil("the absent nodes are back", () =>
      this.#nodes.every((node) => this.#hasNewest(node) && this.#seesAll(node)),
    );
    this.#runFor(2 * QUIET_MS);
    this.#excused.delete(away.nodeId);
    this.#isWatched = true;
  }

  /**
   * Revokes a node that keeps running and requesting keys. Its keys are tried on all messages of the other
   * nodes.
   */
  #rotateAgainstOne(): void {
    if (this.#options.rotates === false) return;
    const revoked = this.#anyWorker();
    const others = this.#nodes.filter((node) => node !== revoked);
    const [server] = this.#servers() as [SimulatedNode];
    this.#excused.add(revoked.nodeId);
    this.#rotations += 1;
    const before = newestOf(server);
    const startedAt = this.#now;
    this.#step(server, { kind: "revoke", nodeId: revoked.nodeId });
    if (this.#rng.fraction() < 0.5) this.#step(server, { kind: "rotate-ring-key" });
    this.#runUntil("all but the revoked have a new key", () =>
      others.every((node) => sealingOf(node) > before && this.#hasNewest(node)),
    );
    this.#longestMs = Math.max(this.#longestMs, this.#now - startedAt);
    this.#eavesdropper = new Eavesdropper(revoked, server);
    this.#runFor(10_000);
    revoked.crash();
    this.#start(revoked);
    this.#runFor(20_000);
    const keyIds = decodeNodeState(revoked.disk).ringKeys.map(({ id }) => id);
    if (Math.max(...keyIds) > before) throw new Error("the revoked node received a newer ring key");
    if (this.#eavesdropper.opened > 0) throw new Error("the revoked node decrypted a later message");
    const missing = others.find((one) => others.some((other) => !seesAlive(one, other)));
    if (missing) throw new Error(`${missing.number} does not see all that are left`);
  }

  #rotate(servers: readonly SimulatedNode[], present: readonly SimulatedNode[]): void {
    if (this.#options.rotates === false) return this.#runFor(QUIET_MS);
    this.#rotations += 1;
    const before = Math.max(...present.map(newestOf));
    const startedAt = this.#now;
    for (const server of servers) this.#step(server, { kind: "rotate-ring-key" });
    this.#runUntil("all running nodes have rotated", () =>
      present.every((node) => sealingOf(node) > before && this.#hasNewest(node)),
    );
    this.#longestMs = Math.max(this.#longestMs, this.#now - startedAt);
  }

  /** Whether the node encrypts with the newest key that any server knows. */
  #hasNewest(node: SimulatedNode): boolean {
    const newest = Math.max(...this.#servers().map((server) => server.protocol?.status.ringKey?.newest ?? 0));
    return sealingOf(node) === newest;
  }

  #servers(): readonly SimulatedNode[] {
    return this.#nodes.filter(({ protocol }) => protocol?.authoritySeed !== undefined);
  }

  #anyWorker(): SimulatedNode {
    const workers = this.#nodes.filter(({ protocol }) => protocol?.authoritySeed === undefined);
    return workers[randomInteger(this.#rng, workers.length)] as SimulatedNode;
  }

  #seesAll(node: SimulatedNode): boolean {
    return this.#nodes.every((other) => seesAlive(node, other));
  }

  #cut(one: SimulatedNode, other: SimulatedNode, how: "cut" | "restore"): void {
    this.#network[how](one.number, other.number);
    this.#network[how](other.number, one.number);
  }

  #start(node: SimulatedNode): void {
    node.start(this.#now);
    this.#step(node, { kind: "wake" });
  }

  #step(node: SimulatedNode, input: NodeProtocolInput): void {
    for (const effect of node.step(input, this.#now)) this.#apply(node, effect);
    if (!node.protocol) return;
    const at = Math.max(this.#now, node.protocol.wakeAt);
    const scheduled = this.#wakes.get(node.number);
    if (scheduled !== undefined && scheduled > this.#now && scheduled <= at) return;
    this.#wakes.set(node.number, at);
    this.#queue.put(at, () => {
      if (this.#wakes.get(node.number) === at) this.#step(node, { kind: "wake" });
    });
  }

  #apply(node: SimulatedNode, effect: NodeProtocolEffect): void {
    if (effect.kind === "persist") node.disk = effect.state;
    else if (effect.kind === "send") this.#send(node, effect, ({ address }) => address === effect.to);
    else if (effect.kind === "multicast") this.#send(node, effect, (to) => to !== node);
    else if (effect.kind === "member-changed" && this.#isWatched) {
      const { nodeId, status } = effect.member;
      if (this.#excused.has(nodeId) || this.#excused.has(node.nodeId)) return;
      if (status === "suspect" && effect.previous === "alive") this.#suspicions += 1;
      if (status === "failed") this.#falseDeaths += 1;
    }
  }

  #send(from: SimulatedNode, message: Packet, isRecipient: (to: SimulatedNode) => boolean): void {
    const { bytes, byStream } = message;
    this.#eavesdropper?.overhear(from, bytes);
    for (const to of this.#nodes.filter(isRecipient)) {
      this.#network.transmit(from.number, to.number, message, (delayMs) =>
        this.#queue.put(this.#now + delayMs, () =>
          this.#step(to, { kind: "datagram", from: from.address, bytes, byStream }),
        ),
      );
    }
  }

  #runFor(ms: number): void {
    const end = this.#now + ms;
    while (this.#queue.nextAt <= end) this.#next();
    this.#now = end;
  }

  #runUntil(what: string, condition: () => boolean): void {
    const end = this.#now + ROUND_LIMIT_MS;
    while (!condition()) {
      if (this.#now > end) throw new Error(`not within ${ROUND_LIMIT_MS / 1_000} s: ${what}`);
      this.#runFor(100);
    }
  }

  #next(): void {
    const event = this.#queue.take();
    if (!event) return;
    this.#now = event.at;
    event.action();
  }
}

function conditions(loss: number): Conditions {
  return { loss, duplication: 0.02, delayMs: [0.2, 40] };
}

function seesAlive({ protocol }: SimulatedNode, other: SimulatedNode): boolean {
  return (
    protocol?.members().some(({ nodeId, status }) => nodeId === other.nodeId && status === "alive") ?? false
  );
}

function sealingOf({ protocol }: SimulatedNode): number {
  return protocol?.status.ringKey?.sealing ?? 0;
}

function newestOf({ protocol }: SimulatedNode): number {
  return protocol?.status.ringKey?.newest ?? 0;
}
