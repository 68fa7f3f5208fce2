import {
  BLOCKS_DIRECTORY,
  blockPath,
  hashOf,
  MANIFESTS_DIRECTORY,
  PROMISE_FILE,
  Replication,
  StorePlanner,
  takeInventory,
  type DiskStep,
  type Entry,
  type Hash,
  type Manifest,
  type Position,
  type ReplicaId,
  type ReplicationConfig,
  type ReplicationEffect,
  type ReplicationInput,
  type ReplicationRules,
} from "@cluster-os/replication";
import { randomInteger, type Instant, type Rng } from "@cluster-os/std";
import { NodeClock } from "./clock.ts";
import { SimulatedDisk } from "./disk.ts";
import type { Ledger } from "./ledger.ts";

export const NAME = "state";

/** Components that tests break on purpose, to show that the simulation detects the bug. */
export interface ReplicationVariation {
  readonly rules?: Partial<ReplicationRules>;
  /** Transforms the disk steps that the store plans. */
  readonly steps?: (steps: readonly DiskStep[]) => readonly DiskStep[];
  /** Transforms the promise that a node reads after a restart. */
  readonly readPromise?: (bytes: Uint8Array | undefined) => Uint8Array | undefined;
}

/** A node's interface to the simulation. */
export interface ReplicaEnvironment {
  readonly rng: Rng;
  readonly ledger: Ledger;
  readonly variation: ReplicationVariation;
  readonly config: Partial<ReplicationConfig>;
  now(): Instant;
  at(when: Instant, action: () => void): void;
  send(from: ReplicaId, effect: Extract<ReplicationEffect, { kind: "send" }>): void;
  /** Returns the duration of one disk operation. */
  diskMs(node: ReplicaNode): number;
  note(node: ReplicaNode, what: string): void;
}

type DiskEffect = Exclude<ReplicationEffect, { kind: "send" | "leading" | "acknowledged" | "deposed" }>;

/**
 * One node: the replication core, a disk that runs operations in sequence, and the directory that a service
 * writes to.
 */
export class ReplicaNode {
  readonly id: ReplicaId;
  readonly disk: SimulatedDisk;
  readonly clock: NodeClock;
  readonly #world: ReplicaEnvironment;
  directory = new Map<string, string>();
  core: Replication | undefined;
  /** Whether the service is using the directory. */
  isServing = false;
  isDestroyed = false;
  frozenUntil: Instant = 0;
  #planner: StorePlanner | undefined;
  #queue: DiskEffect[] = [];
  #generation = 0;
  #wakeAt: Instant = Infinity;
  /** The snapshot that the directory is based on. Like the directory, it survives the process. */
  #base: Position | undefined;

  constructor(id: ReplicaId, world: ReplicaEnvironment, clock = new NodeClock()) {
    this.id = id;
    this.clock = clock;
    this.#world = world;
    this.disk = new SimulatedDisk(world.rng);
  }

  /** The local time. */
  get now(): Instant {
    return this.clock.read(this.#world.now());
  }

  start(): void {
    const { variation, ledger, config } = this.#world;
    for (const step of StorePlanner.openingSteps()) this.disk.run(step);
    const promise = this.disk.read(PROMISE_FILE);
    const inventory = takeInventory(
      {
        promise: variation.readPromise ? variation.readPromise(promise) : promise,
        manifests: this.#manifests(),
        blocks: this.#soundBlocks(),
      },
      NAME,
    );
    this.#generation += 1;
    this.#wakeAt = Infinity;
    this.#planner = new StorePlanner(inventory);
    this.core = new Replication({
      self: this.id,
      name: NAME,
      inventory,
      config,
      ...(variation.rules ? { rules: variation.rules } : {}),
      now: this.now,
    });
    const { promised } = this.core.report();
    ledger.found(this.id, promised, inventory.snapshots);
    this.#wakeLater();
  }

  /**
   * Kills the process in the middle of its current disk operation. A power loss may also discard unsynced
   * data.
   */
  stop(withPower: boolean): void {
    const [current] = this.#queue;
    if (current && this.core) this.#runSome(current);
    this.core = undefined;
    this.isServing = false;
    this.#generation += 1;
    this.#queue = [];
    if (withPower) this.disk.cutPower();
  }

  deliver(input: ReplicationInput): void {
    if (!this.core) return;
    if (this.#world.now() < this.frozenUntil) return this.#later(this.frozenUntil, () => this.deliver(input));
    for (const effect of this.core.step(input, this.now)) this.#execute(effect);
    this.#wakeLater();
  }

  write(path: string, text: string): void {
    this.directory.set(path, text);
    this.deliver({ kind: "changed" });
  }

  #execute(effect: ReplicationEffect): void {
    const { ledger } = this.#world;
    switch (effect.kind) {
      case "send":
        if (effect.message.kind === "promise") ledger.promises(this.id, effect.message.epoch);
        return this.#world.send(this.id, effect);
      case "leading":
        this.#world.note(this, `leads with ${effect.position.epoch}/${effect.position.sequence}`);
        this.isServing = true;
        return;
      case "acknowledged":
        return ledger.acknowledge(effect.position);
      case "deposed":
        this.#world.note(this, `deposed: ${effect.reason}`);
        this.isServing = false;
        return;
      case "commit":
        if (effect.manifest.leader === this.id) this.#recordSnapshot(effect.manifest);
        break;
      default:
    }
    this.#queue.push(effect);
    if (this.#queue.length === 1) this.#processQueue();
  }

  #recordSnapshot(manifest: Manifest): void {
    if (this.#world.ledger.recordSnapshot(manifest, this.#contentOf(manifest), this.#base))
      this.#base = manifest;
  }

  #processQueue(): void {
    const [effect] = this.#queue;
    if (!effect) return;
    this.#later(this.#world.now() + this.#world.diskMs(this), () => {
      const input = this.#do(effect);
      this.#queue.shift();
      this.#processQueue();
      if (input) this.deliver(input);
    });
  }

  #do(effect: DiskEffect): ReplicationInput | undefined {
    switch (effect.kind) {
      case "promise":
        if (this.#try(effect)) return { kind: "promised", epoch: effect.promise.epoch };
        // Retry the promise before any other write.
        this.#queue.splice(1, 0, effect);
        return undefined;
      case "put":
        if (!this.#try(effect)) this.deliver({ kind: "damaged", hashes: [effect.hash] });
        return undefined;
      case "commit":
        if (!this.#try(effect)) return { kind: "commit-failed", position: effect.manifest, reason: "disk" };
        this.#planner?.committed();
        this.#world.ledger.publish(effect.manifest);
        return { kind: "committed", position: effect.manifest };
      case "discard":
        this.#try(effect);
        return undefined;
      case "supply":
        return this.#supply(effect.to, effect.epoch, effect.hashes);
      case "capture":
        return this.#capture(effect.ticket);
      case "restore":
        return this.#restore(effect.manifest);
      default:
        return effect satisfies never;
    }
  }

  #stepsOf(effect: DiskEffect): readonly DiskStep[] {
    const planner = this.#planner;
    if (!planner) return [];
    const plan = (): readonly DiskStep[] => {
      if (effect.kind === "promise") return planner.promise(effect.promise);
      if (effect.kind === "put") return planner.put(effect.hash, effect.bytes);
      if (effect.kind === "commit") return planner.commit(effect.manifest);
      if (effect.kind === "discard") return planner.discard(effect.positions, effect.hashes);
      return [];
    };
    return this.#world.variation.steps?.(plan()) ?? plan();
  }

  #try(effect: DiskEffect): boolean {
    try {
      for (const step of this.#stepsOf(effect)) this.disk.run(step);
      return true;
    } catch {
      if (effect.kind === "put") this.#planner?.forget([effect.hash]);
      return false;
    }
  }

  /** Runs a random prefix of an operation's steps, to model an interruption. */
  #runSome(effect: DiskEffect): void {
    const steps = this.#stepsOf(effect);
    try {
      for (const step of steps.slice(0, randomInteger(this.#world.rng, steps.length + 1)))
        this.disk.run(step);
    } catch {
      // The disk is full, so the operation stays incomplete.
    }
  }

  #capture(ticket: number): ReplicationInput {
    const entries: Entry[] = [];
    for (const [path, text] of [...this.directory].sort(([left], [right]) => (left < right ? -1 : 1))) {
      const bytes = new Uint8Array(Buffer.from(text));
      const hash = hashOf(bytes);
      if (!this.#isSound(hash) && !this.#try({ kind: "put", hash, bytes })) {
        return { kind: "capture-failed", ticket, reason: "no space left on device" };
      }
      entries.push({ kind: "file", path, mode: 0o600, size: bytes.length, hash, blocks: [hash] });
    }
    return { kind: "captured", ticket, entries };
  }

  #restore(manifest: Manifest): ReplicationInput {
    const damaged = [...new Set(manifest.entries.map(hashOfEntry))].filter((hash) => !this.#isSound(hash));
    if (damaged.length > 0 && !this.#world.variation.rules?.isSound) {
      this.deliver({ kind: "damaged", hashes: damaged });
      return { kind: "restore-failed", position: manifest, reason: "damaged" };
    }
    this.directory = new Map(this.#contentOf(manifest));
    this.#base = manifest;
    const role = this.core?.role;
    this.#world.ledger.restored(
      manifest,
      this.directory,
      role?.kind === "candidate" ? role.epoch : undefined,
    );
    return { kind: "restored", position: manifest };
  }

  #supply(to: ReplicaId, epoch: number, hashes: readonly Hash[]): ReplicationInput | undefined {
    const sound = hashes.filter((hash) => this.#isSound(hash));
    const blocks = sound.map((hash) => this.disk.read(blockPath(hash)) as Uint8Array);
    if (blocks.length > 0)
      this.#world.send(this.id, { kind: "send", to, message: { kind: "blocks", epoch, blocks } });
    const damaged = hashes.filter((hash) => !sound.includes(hash));
    return damaged.length > 0 ? { kind: "damaged", hashes: damaged } : undefined;
  }

  #contentOf(manifest: Manifest): ReadonlyMap<string, string> {
    return new Map(
      manifest.entries.map((entry) => {
        const bytes = this.disk.read(blockPath(hashOfEntry(entry))) ?? new Uint8Array();
        return [entry.path, Buffer.from(bytes).toString()];
      }),
    );
  }

  #isSound(hash: Hash): boolean {
    const bytes = this.disk.read(blockPath(hash));
    return bytes !== undefined && hashOf(bytes) === hash;
  }

  #manifests(): ReadonlyMap<string, Uint8Array> {
    const paths = this.disk.list(MANIFESTS_DIRECTORY).filter((path) => !path.endsWith(".new"));
    return new Map(
      paths.map((path) => [path.slice(MANIFESTS_DIRECTORY.length + 1), this.disk.read(path) as Uint8Array]),
    );
  }

  #soundBlocks(): ReadonlySet<Hash> {
    const hashes = this.disk.list(BLOCKS_DIRECTORY).map((path) => path.split("/").at(-1) as Hash);
    // The mutant that skips content verification trusts the block's name.
    return new Set(hashes.filter((hash) => this.#world.variation.rules?.isSound || this.#isSound(hash)));
  }

  #wakeLater(): void {
    const { core } = this;
    const wakeAt = this.clock.worldTimeOf(core?.wakeAt ?? Infinity);
    if (wakeAt >= this.#wakeAt) return;
    this.#wakeAt = Math.max(wakeAt, this.#world.now() + 1);
    this.#later(this.#wakeAt, () => {
      this.#wakeAt = Infinity;
      if (core && core.wakeAt <= this.now) this.deliver({ kind: "wake" });
      else this.#wakeLater();
    });
  }

  /** Schedules a callback that is dropped if the process restarts first. */
  #later(when: Instant, action: () => void): void {
    const generation = this.#generation;
    this.#world.at(when, () => {
      if (this.#generation === generation) action();
    });
  }
}

function hashOfEntry(entry: Entry): Hash {
  return entry.kind === "file" ? entry.hash : "";
}
