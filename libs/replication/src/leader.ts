import type { Instant } from "@cluster-os/std";
import { earliest, send, type Context } from "./context.ts";
import { sameEntries, type Entry } from "./entry.ts";
import { positionOf, type Manifest, type ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";
import type { Position } from "./position.ts";
import type { ReplicationRole, ReplicationStatus } from "./protocol.ts";
import { Progress } from "./progress.ts";
import type { ScanScheduler } from "./scan-scheduler.ts";
import { LeaderTerm } from "./leader-term.ts";

export interface LeaderOptions {
  readonly context: Context;
  readonly epoch: number;
  readonly replicas: readonly ReplicaId[];
  readonly scans: ScanScheduler;
  readonly now: Instant;
}

/**
 * Scans the directory when it changes, commits a snapshot locally and then offers it to the followers. A snapshot is acknowledged
 * once a majority of the replica set that it names has it on disk.
 */
export class Leader {
  readonly epoch: number;
  readonly #context: Context;
  readonly #scans: ScanScheduler;
  #replicas: readonly ReplicaId[];
  #desiredReplicas: readonly ReplicaId[] | undefined;
  /** The newest snapshot of this epoch on the local disk. */
  #committed: Manifest | undefined;
  #committing: Manifest | undefined;
  /** When to retry a failed commit. */
  #commitAt: Instant = Infinity;
  /** Snapshots that are committed locally but not yet acknowledged, oldest first. */
  #unacknowledged: readonly Manifest[] = [];
  #acknowledged: Manifest | undefined;
  #term: LeaderTerm;
  #mustCommit = true;
  readonly #progress: Progress;
  #announceAt: Instant = Infinity;

  constructor({ context, epoch, replicas, scans, now }: LeaderOptions) {
    this.#context = context;
    this.epoch = epoch;
    this.#replicas = replicas;
    this.#scans = scans;
    this.#progress = new Progress(context);
    this.#term = new LeaderTerm(context, epoch, now);
  }

  get isLeading(): boolean {
    return this.#acknowledged !== undefined;
  }

  get role(): ReplicationRole {
    const { epoch } = this;
    if (this.isLeading) return { kind: "leader", epoch };
    return { kind: "candidate", epoch, waitingFor: "a quorum to store its first snapshot" };
  }

  status(): Pick<ReplicationStatus, "acknowledged" | "heldUntil" | "isReleased" | "followers"> {
    const { until, hasEnded } = this.#term;
    return {
      ...(this.#acknowledged && { acknowledged: positionOf(this.#acknowledged) }),
      ...(until !== undefined && { heldUntil: until }),
      ...(hasEnded && { isReleased: true }),
      followers: Object.fromEntries(
        this.#others().map((replica) => [replica, this.#progress.of(replica)] as const),
      ),
    };
  }

  /** The position of the snapshot that contains the result of the last scan. */
  get latest(): Position | undefined {
    if (this.#committing) return positionOf(this.#committing);
    return this.#committed && !this.#mustCommit ? positionOf(this.#committed) : undefined;
  }

  get wakeAt(): Instant {
    const scanAt = this.#scans.wakeAt(this.#isPaced, this.#paceAt);
    return earliest(this.#announceAt, this.#commitAt, this.#term.wakeAt, scanAt);
  }

  get targets(): readonly Manifest[] {
    return this.#committing ? [this.#committing] : [];
  }

  /** Starts from a restored snapshot. The first snapshot of this epoch has the same entries and names the new leader. */
  startFromSnapshot(manifest: Manifest, now: Instant): void {
    this.#scans.start(now);
    this.#commit(manifest.entries, this.#replicas, now);
  }

  /** Starts by scanning the local directory, when this node already led the epoch or no snapshot exists. */
  startFromDirectory(now: Instant): void {
    this.#scans.start(now);
    this.#scans.changed(now);
    this.#scan(now);
  }

  setDesiredReplicas(replicas: readonly ReplicaId[], now: Instant): void {
    this.#desiredReplicas = replicas;
    this.#announceAt = Math.min(this.#announceAt, now);
    this.#changeSet(now);
  }

  captured(entries: readonly Entry[], now: Instant): void {
    const hasChanged = !this.#committed || !sameEntries(entries, this.#committed.entries);
    if (hasChanged || this.#mustCommit) this.#commit(entries, this.#replicas, now);
    else this.#changeSet(now);
  }

  committed(manifest: Manifest, now: Instant): void {
    if (manifest !== this.#committing) return this.#tryCommit(now);
    this.#committing = undefined;
    this.#committed = manifest;
    this.#mustCommit = false;
    this.#unacknowledged = [...this.#unacknowledged, manifest];
    this.#progress.committed(manifest, this.#others(), now);
    this.#announceAt = now + this.#context.config.retryMs;
    this.#countAcknowledgements(now);
  }

  commitFailed(manifest: Manifest | undefined, now: Instant): void {
    if (manifest === this.#committing) this.#commitAt = now + this.#context.config.diskRetryMs;
    else this.#tryCommit(now);
  }

  /** Releases the hold, so that another node may lead immediately. Replication continues until one does. */
  release(): void {
    this.#term.end(this.#others());
  }

  /** Starts a new term in the same epoch after a release, and requests holds again. */
  reclaim(now: Instant): void {
    // The new term must start later than any hold request of the previous one.
    if (this.#term.hasEnded) this.#term = new LeaderTerm(this.#context, this.epoch, now + 1);
  }

  receive(from: ReplicaId, message: Message, now: Instant): void {
    if (message.epoch !== this.epoch) return;
    if (message.kind === "held") {
      this.#term.receive(from, message.at, this.#acknowledged?.replicas, now);
      return this.#changeSet(now);
    }
    if (message.kind !== "ack") return;
    this.#progress.acknowledged(from, message.sequence, now);
    this.#countAcknowledgements(now);
  }

  wake(now: Instant): void {
    if (now >= this.#commitAt) {
      this.#commitAt = Infinity;
      this.#tryCommit(now);
    }
    this.#term.wake(this.#others(), this.#acknowledged?.replicas, now);
    if (now >= this.#announceAt) this.#announce(now);
    this.#scan(now);
  }

  get #isPaced(): boolean {
    return this.#committing !== undefined;
  }

  /** The earliest next scan. It is delayed while a snapshot is unacknowledged, which batches the changes in between. */
  get #paceAt(): Instant {
    return this.#unacknowledged.length === 0 ? -Infinity : this.#scans.lastAt + this.#context.config.paceMs;
  }

  #scan(now: Instant): void {
    if (!this.#committing) this.#scans.scanIfDue(now, this.#paceAt);
  }

  #commit(entries: readonly Entry[], replicas: readonly ReplicaId[], now: Instant): void {
    const { self, name, localStore } = this.#context;
    // Do not reuse the sequence of a locally damaged snapshot of this epoch, because another replica may have it.
    const lost = localStore.lost?.epoch === this.epoch ? localStore.lost.sequence : 0;
    const sequence = Math.max(localStore.newest?.sequence ?? 0, lost) + 1;
    this.#replicas = replicas;
    this.#committing = { name, epoch: this.epoch, sequence, leader: self, replicas, entries };
    this.#tryCommit(now);
  }

  #tryCommit(now: Instant): void {
    const { localStore } = this.#context;
    if (!this.#committing || localStore.committing || this.#commitAt !== Infinity) return;
    if (localStore.missing(this.#committing).length === 0)
      return this.#context.emit(localStore.commit(this.#committing));
    // Blocks were found damaged in the meantime. A new scan recreates them if the files are unchanged.
    this.#committing = undefined;
    this.#mustCommit = true;
    this.#scans.changed(now);
  }

  #others(): readonly ReplicaId[] {
    return [...new Set([...this.#replicas, ...(this.#desiredReplicas ?? [])])].filter(
      (replica) => replica !== this.#context.self,
    );
  }

  /** Announces the newest snapshot: often while a follower lags, and otherwise periodically, because a follower can lose data. */
  #announce(now: Instant): void {
    const { retryMs, announceMs } = this.#context.config;
    const committed = this.#committed;
    if (!committed) return void (this.#announceAt = Infinity);
    for (const replica of this.#others()) {
      send(this.#context, replica, { kind: "announce", epoch: this.epoch, sequence: committed.sequence });
    }
    const areAllCurrent = this.#others().every(
      (replica) => this.#progress.of(replica) === committed.sequence,
    );
    this.#announceAt = now + (areAllCurrent ? announceMs : retryMs);
  }

  #countAcknowledgements(now: Instant): void {
    const { rules } = this.#context;
    const at = this.#unacknowledged.findLastIndex(({ replicas, sequence }) => {
      const have = replicas.filter((replica) => this.#progress.of(replica) >= sequence);
      return have.length >= rules.majority(replicas.length);
    });
    const manifest = this.#unacknowledged[at];
    if (manifest) {
      const isFirst = !this.isLeading;
      const position = positionOf(manifest);
      const { replicas } = manifest;
      this.#unacknowledged = this.#unacknowledged.slice(at + 1);
      this.#acknowledged = manifest;
      this.#context.emit({ kind: "acknowledged", position, replicas });
      if (isFirst) this.#context.emit({ kind: "leading", position, replicas });
    }
    this.#changeSet(now);
    this.#scan(now);
  }

  /** Changes the replica set by one node at a time, and only after a majority has a snapshot from this leader. */
  #changeSet(now: Instant): void {
    const committed = this.#committed;
    if (
      !this.#desiredReplicas ||
      !committed ||
      this.#committing ||
      this.#unacknowledged.length > 0 ||
      this.#scans.isScanning
    )
      return;
    if (!this.#term.isCoveredBy(committed.replicas)) return;
    const current = this.#progress.holdersOf(committed.sequence);
    const change = {
      now: committed.replicas,
      wish: this.#desiredReplicas,
      leader: this.#context.self,
      current,
    };
    const next = this.#context.rules.nextReplicas(change);
    if (next) this.#commit(committed.entries, next, now);
  }
}
