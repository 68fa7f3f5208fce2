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
import { Readings } from "./readings.ts";
import { SOUND_RULES } from "./rules.ts";
import { Shelf } from "./shelf.ts";

/**
 * One machine's part in keeping a directory. Sans-I/O: `step(input, now)` returns the effects in the order in which they are to
 * be carried out; call it with `wake` when the time is `wakeAt`. Nothing that another replica says makes it throw, apart from
 * bytes in a message that no replica writes (ManifestError): the driver drops such a message.
 */
export class Replication {
  readonly #context: Context;
  readonly #shelf: Shelf;
  readonly #readings: Readings;
  readonly #promises: Promises;
  readonly #follower: Follower;
  #candidate: Candidate | undefined;
  /** Nominated while this machine holds to another leader, which it follows until then. */
  #successor: Candidate | undefined;
  #leader: Leader | undefined;
  #wish: readonly ReplicaId[] | undefined;
  #trouble: string | undefined;
  #effects: ReplicationEffect[] = [];

  constructor(options: ReplicationOptions) {
    const rules = { ...SOUND_RULES, ...options.rules };
    const config = { ...defaultReplicationConfig, ...options.config };
    this.#shelf = new Shelf(options.inventory, rules);
    this.#context = {
      self: options.self,
      name: options.name,
      config,
      rules,
      shelf: this.#shelf,
      hold: new Hold(this.#shelf.leader, options.now + rules.quietMs(config.holdMs)),
      emit: (...effects) => void this.#effects.push(...effects),
      complain: (trouble) => void (this.#trouble = trouble),
    };
    this.#readings = new Readings(this.#context);
    this.#promises = new Promises(this.#context);
    this.#follower = new Follower(this.#context);
  }

  step(input: ReplicationInput, now: Instant): readonly ReplicationEffect[] {
    this.#take(input, now);
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /** When to call `step` again at the latest. */
  get wakeAt(): Instant {
    const { wakeAt } = this.#leader ?? this.#candidate ?? this.#follower;
    return earliest(wakeAt, this.#successor?.wakeAt);
  }

  get role(): ReplicationRole {
    return (this.#leader ?? this.#candidate ?? this.#successor)?.role ?? { kind: "follower" };
  }

  /** The leader's snapshot that holds what the last reading of the directory found, on disk or on its way there. */
  get latest(): Position | undefined {
    return this.#leader?.latest;
  }

  /** What `newest` chooses by. */
  report(): ReplicaReport {
    return this.#shelf.report(this.#context.self);
  }

  status(): ReplicationStatus {
    return {
      role: this.role,
      report: this.report(),
      ...this.#leader?.status(),
      ...(this.#trouble === undefined ? {} : { trouble: this.#trouble }),
    };
  }

  /** In which this machine leads, or is to. */
  get #epoch(): number | undefined {
    const { role } = this;
    return role.kind === "follower" ? undefined : role.epoch;
  }

  #take(input: ReplicationInput, now: Instant): void {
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
        this.#wish = input.replicas;
        return this.#leader?.wish(input.replicas, now);
      case "message":
        return this.#hear(input.from, input.message, now);
      case "changed":
        return this.#leader && this.#readings.changed(now);
      case "captured":
        this.#trouble = undefined;
        if (this.#readings.captured(input, now)) this.#leader?.captured(input.entries, now);
        return;
      case "capture-failed":
        this.#trouble = input.reason;
        return this.#readings.failed(input.ticket, now);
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
    if (this.#successor && now >= this.#successor.wakeAt) this.#stand(this.#successor, now);
    if (this.#leader) return this.#leader.wake(now);
    if (this.#candidate) return this.#takeOver(this.#candidate.wake(now), now);
    this.#follower.wake(now);
  }

  #nominate(nomination: Nomination, now: Instant): void {
    const { epoch } = nomination;
    const { promised, leader } = this.#shelf;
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
    if (epoch === promised && this.#shelf.newest?.epoch === epoch)
      return this.#resume(this.#shelf.newest, now);
    const candidate = new Candidate(this.#context, nomination);
    if (epoch !== promised) return this.#stand(candidate, now);
    this.#candidate = candidate;
    if (!this.#promises.isPending) this.#takeOver(candidate.promised(now), now);
  }

  /** Begins with this machine's own promise, as soon as it holds to nobody else. */
  #stand(candidate: Candidate, now: Instant): void {
    const { hold, self } = this.#context;
    const waitMs = hold.waitMs(self, now);
    if (waitMs > 0) {
      hold.seek();
      this.#successor = candidate;
      return candidate.postpone(waitMs, now);
    }
    this.#successor = undefined;
    this.#candidate = candidate;
    this.#promises.give({ epoch: candidate.nomination.epoch, from: self, message: undefined });
  }

  /** This machine led this very epoch when it stopped: nobody else may have, so the directory is still its own. */
  #resume({ epoch, replicas }: Manifest, now: Instant): void {
    this.#lead(epoch, replicas, now).beginAsItLies(now);
    this.#applyWish(now);
  }

  #takeOver(outcome: Outcome | undefined, now: Instant): void {
    const candidate = this.#candidate;
    if (!outcome || !candidate) return;
    this.#candidate = undefined;
    const leader = this.#lead(candidate.nomination.epoch, outcome.replicas, now);
    if (outcome.manifest) leader.beginWith(outcome.manifest, now);
    else leader.beginAsItLies(now);
    this.#applyWish(now);
  }

  #lead(epoch: number, replicas: readonly ReplicaId[], now: Instant): Leader {
    this.#follower.stop();
    this.#leader = new Leader({ context: this.#context, epoch, replicas, readings: this.#readings, now });
    return this.#leader;
  }

  #applyWish(now: Instant): void {
    if (this.#wish) this.#leader?.wish(this.#wish, now);
  }

  #hear(from: ReplicaId, message: Message, now: Instant): void {
    switch (message.kind) {
      case "promise-request":
      case "offer":
      case "change":
      case "announce":
      case "hold":
        return this.#judge(from, message, now);
      case "refusal":
        return this.#refused(from, message.epoch, message.promised);
      case "wait":
      case "promise":
        return this.#takeOver(this.#candidate?.hear(from, message, now), now);
      case "held":
      case "ack":
        return this.#leader?.hear(from, message, now);
      case "want":
        return this.#supply(from, message.epoch, message.hashes);
      case "blocks":
        if (this.#candidate) return this.#takeOver(this.#candidate.hear(from, message, now), now);
        return this.#leader ? undefined : this.#follower.hear(from, message, now);
      default:
        message satisfies never;
    }
  }

  #judge(from: ReplicaId, message: Message, now: Instant): void {
    const { epoch } = message;
    const verdict = this.#promises.judge(from, epoch, now);
    if (verdict === "followed") return this.#obey(from, message, now);
    if (verdict !== "new") return;
    this.#depose(`${from} leads epoch ${epoch}`);
    this.#follower.stop();
    this.#promises.give({ epoch, from, message });
  }

  #obey(from: ReplicaId, message: Message, now: Instant): void {
    if (message.kind === "promise-request") this.#promises.answer(from, message.epoch);
    else this.#follower.hear(from, message, now);
  }

  #promised(epoch: number, now: Instant): void {
    const pending = this.#promises.given(epoch);
    if (!pending) return;
    if (pending.message) this.#obey(pending.from, pending.message, now);
    else this.#takeOver(this.#candidate?.promised(now), now);
  }

  #refused(from: ReplicaId, epoch: number, promised: number): void {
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
    this.#readings.stop();
  }

  #committed(position: Position, now: Instant): void {
    const manifest = this.#shelf.committed(position);
    if (!manifest) return;
    this.#trouble = undefined;
    if (this.#leader) this.#leader.committed(manifest, now);
    else if (this.#candidate) this.#takeOver(this.#candidate.committed(now), now);
    else this.#follower.committed(manifest, now);
    const targets = (this.#leader ?? this.#candidate ?? this.#follower).targets;
    this.#context.emit(...this.#shelf.tidy(targets));
  }

  #commitFailed(reason: string, now: Instant): void {
    const { committing } = this.#shelf;
    this.#trouble = committing ? `snapshot ${showPosition(positionOf(committing))}: ${reason}` : reason;
    this.#shelf.commitFailed();
    if (this.#leader) this.#leader.commitFailed(committing, now);
    else if (this.#candidate) this.#candidate.commitFailed(now);
    else this.#follower.commitFailed(now);
  }

  #damaged(hashes: readonly Hash[]): void {
    this.#shelf.damage(hashes);
    this.#trouble = `${hashes.length} blocks are damaged`;
  }

  #supply(to: ReplicaId, epoch: number, wanted: readonly Hash[]): void {
    const hashes = wanted.filter((hash) => this.#shelf.has(hash));
    if (hashes.length > 0) this.#context.emit({ kind: "supply", to, epoch, hashes });
  }
}
