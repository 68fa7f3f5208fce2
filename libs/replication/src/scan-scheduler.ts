import type { Instant } from "@cluster-os/std";
import type { Context } from "./context.ts";
import type { Entry } from "./entry.ts";
import { blocksOf } from "./manifest.ts";

interface Captured {
  readonly ticket: number;
  readonly entries: readonly Entry[];
}

/** Schedules scans of the directory: soon after a change, with a rate limit, and periodically even without a notification. */
export class ScanScheduler {
  readonly #context: Context;
  #ticket = 0;
  /** The ticket of the scan in progress for the current leader. */
  #awaited: number | undefined;
  #inProgress = 0;
  #dueAt: Instant = Infinity;
  lastAt: Instant = -Infinity;
  /** The end of the pause after a scan, which grows with the scan's duration. */
  #pauseUntil: Instant = -Infinity;

  constructor(context: Context) {
    this.#context = context;
  }

  get isScanning(): boolean {
    return this.#awaited !== undefined;
  }

  /** Resets the schedule for a new leader, which ignores scans that were started before. */
  start(now: Instant): void {
    this.#awaited = undefined;
    this.#pauseUntil = -Infinity;
    this.#dueAt = now + this.#context.config.rescanMs;
  }

  stop(): void {
    this.#awaited = undefined;
    this.#dueAt = Infinity;
  }

  changed(now: Instant): void {
    this.#dueAt = Math.min(this.#dueAt, now + this.#context.config.settleMs);
  }

  /** Returns when the next scan is due, or Infinity while scanning is blocked. */
  wakeAt(isBlocked: boolean, notBefore: Instant): Instant {
    if (isBlocked || this.isScanning) return Infinity;
    const soonest = this.lastAt + this.#context.config.captureIntervalMs;
    return Math.max(this.#dueAt, notBefore, soonest, this.#pauseUntil);
  }

  scanIfDue(now: Instant, notBefore: Instant): void {
    if (now < this.wakeAt(false, notBefore)) return;
    this.lastAt = now;
    this.#dueAt = now + this.#context.config.rescanMs;
    this.#ticket += 1;
    this.#awaited = this.#ticket;
    this.#inProgress += 1;
    this.#context.localStore.startScan();
    this.#context.emit({ kind: "capture", ticket: this.#ticket });
  }

  /** Records a completed scan. Returns whether the current leader is waiting for it. */
  captured({ ticket, entries }: Captured, now: Instant): boolean {
    const isAwaited = this.#finish(ticket, entries);
    if (isAwaited) this.#pauseUntil = now + (now - this.lastAt) * this.#context.config.restPerReading;
    return isAwaited;
  }

  failed(ticket: number, now: Instant): void {
    if (this.#finish(ticket, [])) this.#dueAt = Math.min(this.#dueAt, now + this.#context.config.retryMs);
  }

  #finish(ticket: number, entries: readonly Entry[]): boolean {
    if (this.#inProgress === 0) return false;
    this.#inProgress -= 1;
    this.#context.localStore.finishScan(blocksOf({ entries }).keys());
    const isAwaited = ticket === this.#awaited;
    if (isAwaited) this.#awaited = undefined;
    return isAwaited;
  }
}
