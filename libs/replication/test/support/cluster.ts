import { seededRng, type Instant } from "@cluster-os/std";
import {
  EMPTY_INVENTORY,
  hashOf,
  Replication,
  type Entry,
  type Hash,
  type Inventory,
  type Manifest,
  type Message,
  type Nomination,
  type ReplicaId,
  type ReplicationConfig,
  type ReplicationEffect,
  type ReplicationInput,
} from "../../src/index.ts";

const rng = seededRng(1);

/** A simulated node. Its directory maps paths to texts, and its store maps hashes to bytes. */
export class TestNode {
  readonly id: ReplicaId;
  readonly blocks = new Map<Hash, Uint8Array>();
  directory = new Map<string, string>();
  readonly effects: ReplicationEffect[] = [];
  /** While true, the results of disk operations are queued. */
  isDiskSlow = false;
  /** The queued results of disk operations. */
  readonly diskResults: ReplicationInput[] = [];
  readonly #config: Partial<ReplicationConfig>;
  replication: Replication;

  constructor(id: ReplicaId, config: Partial<ReplicationConfig>) {
    this.id = id;
    this.#config = config;
    this.replication = this.start(EMPTY_INVENTORY, 0);
  }

  start(inventory: Inventory, now: Instant): Replication {
    const { id: self } = this;
    this.replication = new Replication({ self, name: "test", inventory, config: this.#config, now });
    return this.replication;
  }
}

/** Simulated nodes on a network that drops messages only on request, for step-by-step tests. */
export class Cluster {
  now: Instant = 0;
  readonly nodes: ReadonlyMap<ReplicaId, TestNode>;
  readonly #inFlight: { readonly from: ReplicaId; readonly to: ReplicaId; readonly message: Message }[] = [];
  /** Nodes that are partitioned from all others. */
  readonly partitioned = new Set<ReplicaId>();
  /** Decides which messages are lost. */
  drops: (from: ReplicaId, to: ReplicaId, message: Message) => boolean = () => false;

  constructor(ids: readonly ReplicaId[], config: Partial<ReplicationConfig> = {}) {
    this.nodes = new Map(ids.map((id) => [id, new TestNode(id, config)]));
  }

  of(id: ReplicaId): TestNode {
    return this.nodes.get(id) as TestNode;
  }

  step(id: ReplicaId, input: ReplicationInput): void {
    const node = this.of(id);
    for (const effect of node.replication.step(input, this.now)) this.#execute(node, effect);
  }

  /** Restarts a node from the contents of its disk. */
  restart(id: ReplicaId): void {
    const inventory: Inventory = {
      promise: this.effects(id, "promise").at(-1)?.promise,
      snapshots: this.effects(id, "commit")
        .map(({ manifest }) => manifest)
        .slice(-2),
      lost: undefined,
      blocks: [...this.of(id).blocks.keys()],
    };
    this.of(id).start(inventory, this.now);
  }

  lead(id: ReplicaId, nomination: Partial<Nomination> & { readonly epoch: number }): void {
    const all = { replicas: [...this.nodes.keys()], mayFound: true, ...nomination };
    this.step(id, { kind: "lead", nomination: all });
    this.settle();
  }

  write(id: ReplicaId, path: string, content: string): void {
    this.of(id).directory.set(path, content);
    this.step(id, { kind: "changed" });
  }

  /** Delivers all messages in flight, including those that they trigger. */
  settle(): void {
    for (;;) {
      const next = this.#inFlight.shift();
      if (!next) return;
      const { from, to, message } = next;
      if (this.partitioned.has(from) || this.partitioned.has(to) || this.drops(from, to, message)) continue;
      if (this.nodes.has(to)) this.step(to, { kind: "message", from, message });
    }
  }

  /** Advances the clock and wakes the nodes whose timers are due. */
  pass(ms: number): void {
    const end = this.now + ms;
    for (this.settle(); this.now < end; this.settle()) {
      this.now = Math.min(end, this.now + 5);
      for (const [id, { replication }] of this.nodes) {
        if (replication.wakeAt <= this.now) this.step(id, { kind: "wake" });
      }
    }
  }

  /** Delivers the queued results of disk operations. */
  diskCatchesUp(id: ReplicaId): void {
    const node = this.of(id);
    node.isDiskSlow = false;
    for (const input of node.diskResults.splice(0)) this.step(id, input);
    this.settle();
  }

  /** Returns all effects of one kind that a node has emitted. */
  effects<K extends ReplicationEffect["kind"]>(
    id: ReplicaId,
    kind: K,
  ): readonly Extract<ReplicationEffect, { kind: K }>[] {
    return this.of(id).effects.filter(
      (effect): effect is Extract<ReplicationEffect, { kind: K }> => effect.kind === kind,
    );
  }

  #execute(node: TestNode, effect: ReplicationEffect): void {
    node.effects.push(effect);
    switch (effect.kind) {
      case "send":
        return void this.#inFlight.push({ from: node.id, to: effect.to, message: effect.message });
      case "promise":
        return this.#completeDiskWork(node, { kind: "promised", epoch: effect.promise.epoch });
      case "put":
        return void node.blocks.set(effect.hash, effect.bytes);
      case "commit":
        return this.#completeDiskWork(node, { kind: "committed", position: effect.manifest });
      case "discard":
        for (const hash of effect.hashes) node.blocks.delete(hash);
        return;
      case "supply": {
        const blocks = effect.hashes.map((hash) => node.blocks.get(hash) as Uint8Array);
        const message: Message = { kind: "blocks", epoch: effect.epoch, blocks };
        return void this.#inFlight.push({ from: node.id, to: effect.to, message });
      }
      case "capture":
        return this.#completeDiskWork(node, {
          kind: "captured",
          ticket: effect.ticket,
          entries: capture(node),
        });
      case "restore":
        restore(node, effect.manifest);
        return this.#completeDiskWork(node, { kind: "restored", position: effect.manifest });
      case "leading":
      case "acknowledged":
      case "deposed":
        return;
      default:
        effect satisfies never;
    }
  }

  #completeDiskWork(node: TestNode, input: ReplicationInput): void {
    if (node.isDiskSlow) node.diskResults.push(input);
    else this.step(node.id, input);
  }
}

function capture(node: TestNode): readonly Entry[] {
  return [...node.directory]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([path, text]) => {
      const bytes = new TextEncoder().encode(text);
      const hash = hashOf(bytes);
      node.blocks.set(hash, bytes);
      return { kind: "file", path, mode: 0o600, size: bytes.length, hash, blocks: [hash] };
    });
}

function restore(node: TestNode, manifest: Manifest): void {
  node.directory = new Map(
    manifest.entries.map((entry) => {
      const hash = entry.kind === "file" ? entry.hash : "";
      return [entry.path, new TextDecoder().decode(node.blocks.get(hash))];
    }),
  );
}

export { rng };
