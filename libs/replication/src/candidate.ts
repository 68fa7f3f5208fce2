import type { Instant } from "@cluster-os/std";
import { Collector } from "./collector.ts";
import { send, type Context } from "./context.ts";
import { decodeManifest, positionOf, type Manifest, type ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";
import { newest } from "./newest.ts";
import type { ReplicaReport } from "./replica-report.ts";
import { comparePositions, showPosition, type Position } from "./position.ts";
import type { Nomination, ReplicationRole } from "./protocol.ts";

interface PromiseResponse {
  readonly report: ReplicaReport;
  readonly manifest: Manifest | undefined;
}

/** The snapshot and replica set that the new leader starts from. `manifest` is undefined if there is no snapshot. */
export interface Outcome {
  readonly manifest: Manifest | undefined;
  readonly replicas: readonly ReplicaId[];
}

/**
 * Takes a node from nomination to a restored directory. The candidate collects promises from a majority to reject earlier epochs,
 * fetches the newest snapshot among them and restores it. The majority must come from the replica set that this snapshot names,
 * so a second round of requests may be needed.
 */
export class Candidate {
  readonly nomination: Nomination;
  readonly #context: Context;
  readonly #collector: Collector;
  readonly #responses = new Map<ReplicaId, PromiseResponse>();
  readonly #requested = new Set<ReplicaId>();
  /** Replicas that still honor another leader's hold. */
  readonly #heldByOther = new Set<ReplicaId>();
  #stage: "promising" | "requesting" | "fetching" | "restoring" | "done" = "promising";
  #chosen: Outcome | undefined;
  #waitingFor = "its own promise to be written to disk";
  #requestAt: Instant = Infinity;

  constructor(context: Context, nomination: Nomination) {
    this.#context = context;
    this.nomination = nomination;
    this.#collector = new Collector(context);
  }

  get wakeAt(): Instant {
    return Math.min(this.#requestAt, this.#collector.wakeAt);
  }

  get role(): ReplicationRole {
    const left = this.#remaining;
    const { epoch } = this.nomination;
    return { kind: "candidate", epoch, waitingFor: this.#waitingFor, ...(left !== undefined && { left }) };
  }

  get #remaining(): number | undefined {
    const files = this.#chosen?.manifest?.entries.length ?? 0;
    if (this.#stage === "fetching") return files + this.#collector.left;
    return this.#stage === "restoring" ? files : undefined;
  }

  get targets(): readonly Manifest[] {
    return this.#collector.targets;
  }

  /**
   * Delays the candidacy while this node still honors another leader's hold. The other replicas get promise requests right away,
   * so that they stop renewing that hold. Their responses are ignored for now, and the requests are repeated later.
   */
  postpone(ms: number, now: Instant): void {
    this.#waitingFor = `the previous leader's lease to expire in ${ms} ms`;
    this.#requestAt = now + Math.min(ms, this.#context.config.retryMs);
    this.#requested.clear();
    // This node gives its own promise once the hold has expired.
    this.#requested.add(this.#context.self);
    this.#requestRemaining();
  }

  /** Handles this node's own promise reaching the disk. */
  promised(now: Instant): Outcome | undefined {
    if (this.#stage !== "promising") return undefined;
    this.#stage = "requesting";
    return this.#requestPromises(now);
  }

  receive(from: ReplicaId, message: Message, now: Instant): Outcome | undefined {
    if (message.kind === "blocks" && this.#stage === "fetching") this.#collector.receive(message.blocks, now);
    // Ignore promises for an earlier nomination.
    if (message.epoch !== this.nomination.epoch || this.#stage !== "requesting") return undefined;
    if (message.kind === "wait") this.#wait(from, message.ms, now);
    if (message.kind !== "promise") return undefined;
    this.#heldByOther.delete(from);
    const manifest = message.manifest && decodeManifest(message.manifest);
    if (manifest && manifest.name !== this.#context.name) return undefined;
    this.#responses.set(from, { report: reportOf(from, message, manifest), manifest });
    return this.#choose(now);
  }

  committed(now: Instant): Outcome | undefined {
    const { localStore } = this.#context;
    const goal = this.#chosen?.manifest;
    this.#collector.onDiskIdle(now);
    if (this.#stage !== "fetching" || !goal || !localStore.newest) return undefined;
    const isAhead = comparePositions(localStore.newest, goal);
    if (isAhead === 0) this.#restore(goal);
    // The snapshot that this node was committing when it was nominated is newer than the chosen one, so choose again.
    return isAhead > 0 ? this.#requestPromises(now) : undefined;
  }

  commitFailed(now: Instant): void {
    this.#collector.commitFailed(now);
  }

  restored(position: Position): Outcome | undefined {
    const { manifest } = this.#chosen ?? {};
    if (this.#stage !== "restoring" || !manifest || comparePositions(manifest, position) !== 0)
      return undefined;
    this.#stage = "done";
    return this.#chosen;
  }

  restoreFailed(now: Instant): void {
    if (this.#stage === "restoring") this.#requestAt = now + this.#context.config.diskRetryMs;
  }

  wake(now: Instant): Outcome | undefined {
    this.#collector.wake(now);
    if (now < this.#requestAt) return undefined;
    if (this.#stage === "restoring" && this.#chosen?.manifest) {
      // Blocks that were found damaged in the meantime must be fetched from another replica.
      if (this.#context.localStore.missing(this.#chosen.manifest).length > 0)
        return this.#requestPromises(now);
      this.#restore(this.#chosen.manifest);
      return undefined;
    }
    if (this.#stage === "requesting") return this.#requestPromises(now);
    this.#requestAt = Infinity;
    return undefined;
  }

  /** Sends promise requests to all replicas that have not responded, including those that were already sent one. */
  #requestPromises(now: Instant): Outcome | undefined {
    this.#stage = "requesting";
    this.#chosen = undefined;
    this.#requestAt = now + this.#context.config.retryMs;
    this.#requested.clear();
    return this.#choose(now);
  }

  #wait(from: ReplicaId, ms: number, now: Instant): void {
    this.#heldByOther.add(from);
    this.#requestAt = Math.min(this.#requestAt, now + ms);
  }

  /** Sends a promise request to each replica that may count: those in the nomination and those in any snapshot seen so far. */
  #requestRemaining(): void {
    const named = [...this.#responses.values()].flatMap(({ manifest }) => manifest?.replicas ?? []);
    for (const replica of new Set([...this.nomination.replicas, ...named])) {
      if (this.#responses.has(replica) || this.#requested.has(replica)) continue;
      this.#requested.add(replica);
      send(this.#context, replica, { kind: "promise-request", epoch: this.nomination.epoch });
    }
  }

  #choose(now: Instant): Outcome | undefined {
    if (this.nomination.isRecovery) return this.#recover();
    const { rules, self, localStore } = this.#context;
    this.#responses.set(self, { report: localStore.report(self), manifest: localStore.newest });
    const reports = [...this.#responses.values()].map(({ report }) => report);
    const choice = newest(reports, this.nomination.replicas, rules);
    if (choice.kind === "waiting") {
      const heldByOther = [...this.#heldByOther].join(", ");
      this.#waitingFor =
        heldByOther === ""
          ? choice.reason
          : `${choice.reason}; the previous leader's lease is still honored by ${heldByOther}`;
      this.#requestRemaining();
      return undefined;
    }
    if (!choice.replicas.includes(self)) {
      this.#waitingFor = `membership in the replica set, which is ${choice.replicas.join(", ")}`;
      return undefined;
    }
    if (choice.kind === "empty") return this.#bootstrap(choice.replicas);
    const isOwn = !rules.fetchesNewest && localStore.newest !== undefined;
    const holder = isOwn ? self : choice.holders[0];
    const manifest = holder === undefined ? undefined : this.#responses.get(holder)?.manifest;
    if (!manifest) return undefined;
    this.#chosen = { manifest, replicas: manifest.replicas };
    this.#fetch(manifest, now);
    return undefined;
  }

  #recover(): Outcome | undefined {
    const { self, localStore } = this.#context;
    this.#chosen = { manifest: localStore.newest, replicas: [self] };
    if (localStore.newest) return void this.#restore(localStore.newest);
    this.#stage = "done";
    return this.#chosen;
  }

  #bootstrap(replicas: readonly ReplicaId[]): Outcome | undefined {
    if (!this.nomination.mayFound) {
      this.#waitingFor =
        "a replica with a snapshot: none in the quorum has one, and the directory is not new";
      return undefined;
    }
    this.#stage = "done";
    return { manifest: undefined, replicas };
  }

  #fetch(manifest: Manifest, now: Instant): void {
    const { localStore, self } = this.#context;
    if (localStore.newest && comparePositions(localStore.newest, manifest) === 0)
      return this.#restore(manifest);
    this.#stage = "fetching";
    this.#requestAt = Infinity;
    this.#waitingFor = `the blocks of snapshot ${showPosition(positionOf(manifest))}`;
    const holders = [...this.#responses.values()]
      .filter((response) => response.manifest && comparePositions(response.manifest, manifest) === 0)
      .map(({ report }) => report.replica)
      .filter((replica) => replica !== self);
    this.#collector.collect({ manifest, sources: holders, epoch: this.nomination.epoch }, now);
  }

  #restore(manifest: Manifest): void {
    this.#stage = "restoring";
    this.#requestAt = Infinity;
    this.#waitingFor = `the directory to become snapshot ${showPosition(positionOf(manifest))}`;
    this.#context.emit({ kind: "restore", manifest });
  }
}

function reportOf(
  replica: ReplicaId,
  { epoch, lost }: Extract<Message, { kind: "promise" }>,
  manifest: Manifest | undefined,
): ReplicaReport {
  return {
    replica,
    promised: epoch,
    ...(manifest ? { position: positionOf(manifest), replicas: manifest.replicas } : {}),
    ...(lost ? { lost } : {}),
  };
}
