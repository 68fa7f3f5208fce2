import type { Instant } from "@cluster-os/std";
import { Candidate, type Outcome } from "./candidate.ts";
import { defaultReplicationConfig } from "./config.ts";
import { earliest, type Context } from "./context.ts";
import { Follower } from "./follower.ts";
import { Hold } from "./hold.ts";
import { Leader } from "./leader.ts";
import type { Hash } from "./entry.ts";
import { positionOf, type Manifest, type ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";
import type { ReplicaReport } from "./replica-report.ts";
import { showPosition, type Position } from "./position.ts";
import type {
  Nomination,
  ReplicationEffect,
  ReplicationInput,
  ReplicationOptions,
  ReplicationRole,
  ReplicationStatus,
} from "./protocol.ts";
import { Promises } from "./promises.ts";
import { ScanScheduler } from "./scan-scheduler.ts";
import { SOUND_RULES } from "./rules.ts";
import { LocalStore } from "./local-store.ts";

/**
 * The replication state machine of one node. It does no I/O: `step(input, now)` returns the effects to execute, in order. Call it
 * with `wake` at `wakeAt`. A message from another replica makes it throw only if it contains a malformed manifest or difference
 * (ManifestError), and the driver then drops the message.
 */
export class Replication {
  readonly #context: Context;
  readonly #localStore: LocalStore;
  readonly #scans: ScanScheduler;
  readonly #promises: Promises;
  readonly #follower: Follower;
  #candidate: Candidate | undefined;
  /** A nomination that waits for another leader's hold to expire. This node follows that leader until then. */
  #successor: Candidate | undefined;
  #leader: Leader | undefined;
  #desiredReplicas: readonly ReplicaId[] | undefined;
  #trouble: string | undefined;
  #effects: ReplicationEffect[] = [];

  constructor(options: ReplicationOptions) {
    const rules = { ...SOUND_RULES, ...options.rules };
    const config = { ...defaultReplicationConfig, ...options.config };
    this.#localStore = new LocalStore(options.inventory, rules);
    this.#context = {
      self: options.self,
      name: options.name,
      config,
      rules,
      localStore: this.#localStore,
      hold: new Hold(this.#localStore.leader, options.now + rules.quietMs(config.holdMs)),
      emit: (...effects) => void this.#effects.push(...effects),
      complain: (trouble) => void (this.#trouble = trouble),
    };
    this.#scans = new ScanScheduler(this.#context);
    this.#promises = new Promises(this.#context);
    this.#follower = new Follower(this.#context);
  }

  step(input: ReplicationInput, now: Instant): readonly ReplicationEffect[] {
    this.#handle(input, now);
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /** The latest time at which to call `step` again. */
  get wakeAt(): Instant {
    const { wakeAt } = this.#leader ?? this.#candidate ?? this.#follower;
    return earliest(wakeAt, this.#successor?.wakeAt);
  }

  get role(): ReplicationRole {
    return (this.#leader ?? this.#candidate ?? this.#successor)?.role ?? { kind: "follower" };
  }

  /** The leader's snapshot that contains the result of the last scan. Its commit may still be in progress. */
  get latest(): Position | undefined {
    return this.#leader?.latest;
  }

  /** Returns this replica's input to `newest`. */
  report(): ReplicaReport {
    return this.#localStore.report(this.#context.self);
  }

  status(): ReplicationStatus {
    return {
      role: this.role,
      report: this.report(),
      ...this.#leader?.status(),
      ...(this.#trouble === undefined ? {} : { trouble: this.#trouble }),
    };
  }

  /** The epoch in which this node is the leader or a candidate. */
  get #epoch(): number | undefined {
    const { role } = this;
    return role.kind === "follower" ? undefined : role.epoch;
  }

  #handle(input: ReplicationInput, now: Instant): void {
    switch (input.kind) {
      case "wake":
        return this.#wake(now);
      case "lead":
        return this.#nominate(input.nomination, now);
      case "release":
        return this.#leader?.release();
      case "follow":
        return this.#stepDown();
      case "wish-replicas":
        this.#desiredReplicas = input.replicas;
        return this.#leader?.setDesiredReplicas(input.replicas, now);
      case "message":
        return this.#receive(input.from, input.message, now);
      case "changed":
        return this.#leader && this.#scans.changed(now);
      case "captured":
        this.#trouble = undefined;
        if (this.#scans.captured(input, now)) this.#leader?.captured(input.entries, now);
        return;
      case "capture-failed":
        this.#trouble = input.reason;
        return this.#scans.failed(input.ticket, now);
      case "promised":
        return this.#promised(input.epoch, now);
      case "committed":
        return this.#committed(input.position, now);
      case "commit-failed":
        return this.#commitFailed(input.reason, now);
      case "restored":
        return this.#takeOver(this.#candidate?.restored(input.position), now);
      case "restore-failed":
        this.#trouble = input.reason;
        return this.#candidate?.restoreFailed(now);
      case "damaged":
        return this.#damaged(input.hashes);
      default:
        input satisfies never;
    }
  }

  #wake(now: Instant): void {
    if (this.#successor && now >= this.#successor.wakeAt) this.#startCandidacy(this.#successor, now);
    if (this.#leader) return this.#leader.wake(now);
    if (this.#candidate) return this.#takeOver(this.#candidate.wake(now), now);
    this.#follower.wake(now);
  }

  #nominate(nomination: Nomination, now: Instant): void {
    const { epoch } = nomination;
    const { promised, leader } = this.#localStore;
    const { self } = this.#context;
    if (epoch === this.#epoch) return this.#leader?.reclaim(now);
    if (epoch < promised || (epoch === promised && leader !== self)) {
      return this.#context.emit({
        kind: "deposed",
        epoch,
        reason: `epoch ${promised} of ${leader} is promised`,
      });
    }
    this.#depose(`nominated again, for epoch ${epoch}`);
    if (epoch === promised && this.#localStore.newest?.epoch === epoch)
      return this.#resume(this.#localStore.newest, now);
    const candidate = new Candidate(this.#context, nomination);
    if (epoch !== promised) return this.#startCandidacy(candidate, now);
    this.#candidate = candidate;
    if (!this.#promises.isPending) this.#takeOver(candidate.promised(now), now);
  }

  /** Starts a candidacy with this node's own promise, or postpones it until another leader's hold has expired. */
  #startCandidacy(candidate: Candidate, now: Instant): void {
    const { hold, self } = this.#context;
    const waitMs = hold.waitMs(self, now);
    if (waitMs > 0) {
      hold.contest();
      this.#successor = candidate;
      return candidate.postpone(waitMs, now);
    }
    this.#successor = undefined;
    this.#candidate = candidate;
    this.#promises.grant({ epoch: candidate.nomination.epoch, from: self, message: undefined });
  }

  /** Resumes an epoch that this node led before it stopped. The epoch has no other leader, so the local directory is current. */
  #resume({ epoch, replicas }: Manifest, now: Instant): void {
    this.#lead(epoch, replicas, now).startFromDirectory(now);
    this.#applyDesiredReplicas(now);
  }

  #takeOver(outcome: Outcome | undefined, now: Instant): void {
    const candidate = this.#candidate;
    if (!outcome || !candidate) return;
    this.#candidate = undefined;
    const leader = this.#lead(candidate.nomination.epoch, outcome.replicas, now);
    if (outcome.manifest) leader.startFromSnapshot(outcome.manifest, now);
    else leader.startFromDirectory(now);
    this.#applyDesiredReplicas(now);
  }

  #lead(epoch: number, replicas: readonly ReplicaId[], now: Instant): Leader {
    this.#follower.stop();
    this.#leader = new Leader({ context: this.#context, epoch, replicas, scans: this.#scans, now });
    return this.#leader;
  }

  #applyDesiredReplicas(now: Instant): void {
    if (this.#desiredReplicas) this.#leader?.setDesiredReplicas(this.#desiredReplicas, now);
  }

  #receive(from: ReplicaId, message: Message, now: Instant): void {
    switch (message.kind) {
      case "promise-request":
      case "offer":
      case "change":
      case "announce":
      case "hold":
        return this.#checkEpoch(from, message, now);
      case "refusal":
        return this.#onRejected(from, message.epoch, message.promised);
      case "wait":
      case "promise":
        return this.#takeOver(this.#candidate?.receive(from, message, now), now);
      case "held":
      case "ack":
        return this.#leader?.receive(from, message, now);
      case "want":
        return this.#supply(from, message.epoch, message.hashes);
      case "blocks":
        if (this.#candidate) return this.#takeOver(this.#candidate.receive(from, message, now), now);
        return this.#leader ? undefined : this.#follower.receive(from, message, now);
      default:
        message satisfies never;
    }
  }

  #checkEpoch(from: ReplicaId, message: Message, now: Instant): void {
    const { epoch } = message;
    const decision = this.#promises.evaluate(from, epoch, now);
    if (decision === "followed") return this.#handleAccepted(from, message, now);
    if (decision !== "new") return;
    this.#depose(`${from} leads epoch ${epoch}`);
    this.#follower.stop();
    this.#promises.grant({ epoch, from, message });
  }

  #handleAccepted(from: ReplicaId, message: Message, now: Instant): void {
    if (message.kind === "promise-request") this.#promises.sendPromise(from, message.epoch);
    else this.#follower.receive(from, message, now);
  }

  #promised(epoch: number, now: Instant): void {
    const pending = this.#promises.persisted(epoch);
    if (!pending) return;
    if (pending.message) this.#handleAccepted(pending.from, pending.message, now);
    else this.#takeOver(this.#candidate?.promised(now), now);
  }

  #onRejected(from: ReplicaId, epoch: number, promised: number): void {
    if (epoch === this.#epoch && promised >= epoch) this.#depose(`${from} has promised epoch ${promised}`);
  }

  #depose(reason: string): void {
    const epoch = this.#epoch;
    if (epoch === undefined) return;
    this.#stepDown();
    this.#context.emit({ kind: "deposed", epoch, reason });
  }

  #stepDown(): void {
    this.#leader = undefined;
    this.#candidate = undefined;
    this.#successor = undefined;
    this.#scans.stop();
  }

  #committed(position: Position, now: Instant): void {
    const manifest = this.#localStore.committed(position);
    if (!manifest) return;
    this.#trouble = undefined;
    if (this.#leader) this.#leader.committed(manifest, now);
    else if (this.#candidate) this.#takeOver(this.#candidate.committed(now), now);
    else this.#follower.committed(manifest, now);
    const targets = (this.#leader ?? this.#candidate ?? this.#follower).targets;
    this.#context.emit(...this.#localStore.collectGarbage(targets));
  }

  #commitFailed(reason: string, now: Instant): void {
    const { committing } = this.#localStore;
    this.#trouble = committing ? `snapshot ${showPosition(positionOf(committing))}: ${reason}` : reason;
    this.#localStore.commitFailed();
    if (this.#leader) this.#leader.commitFailed(committing, now);
    else if (this.#candidate) this.#candidate.commitFailed(now);
    else this.#follower.commitFailed(now);
  }

  #damaged(hashes: readonly Hash[]): void {
    this.#localStore.damage(hashes);
    this.#trouble = `${hashes.length} blocks are damaged`;
  }

  #supply(to: ReplicaId, epoch: number, wanted: readonly Hash[]): void {
    const hashes = wanted.filter((hash) => this.#localStore.has(hash));
    if (hashes.length > 0) this.#context.emit({ kind: "supply", to, epoch, hashes });
  }
}
