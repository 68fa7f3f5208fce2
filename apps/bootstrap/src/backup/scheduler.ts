import { rm } from "node:fs/promises";
import {
  BACKUP_OBJECT,
  BACKUP_RECORD_ENTRY,
  backupRecordFor,
  describeBackups,
  isBackupDue,
  isRestoreDue,
  NO_BACKUPS,
  parseBackupRecord,
  unknownSince,
  type BackupRecord,
  type BackupSettings,
} from "@cluster-os/api";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { Clock } from "@cluster-os/std";
import { writeFileIfChanged } from "@cluster-os/std/drivers";
import { backupMetrics } from "./metrics.ts";

const POLL_MS = 30_000;
const CURRENT_MS = 4 * POLL_MS;
/** After a power-on, storage and the node with the disk need time. It also limits the starts of a unit that fails early. */
const PAUSE_MS = 300_000;

export interface SchedulerOptions {
  readonly node: string;
  /** Undefined on a worker. */
  readonly settings: () => BackupSettings | undefined;
  readonly kube: () => Pick<KubeClient, "find"> | undefined;
  readonly start: (signal: AbortSignal, instance: "due" | "restore") => Promise<void>;
  readonly metricsPath: string;
  readonly clock: Pick<Clock, "now" | "wallTime">;
}

/** Starts a backup when one is due, continues an interrupted restore, and publishes the results. Every server does so; the run takes the lock. */
export class BackupScheduler {
  readonly #options: SchedulerOptions;
  #record: BackupRecord | undefined;
  #readAtMs: number | undefined;
  #pausedAt: number;

  constructor(options: SchedulerOptions) {
    this.#options = options;
    this.#pausedAt = options.clock.now();
  }

  /** The line for `cluster-os status`. */
  describe(): string {
    const { settings, clock } = this.#options;
    if (!settings()) return NO_BACKUPS;
    if (!this.#record || this.#readAtMs === undefined) return "unknown; see `cluster-os backup status`";
    return clock.wallTime() - this.#readAtMs > CURRENT_MS
      ? unknownSince(this.#readAtMs, "the API does not respond")
      : describeBackups(this.#record, clock.wallTime());
  }

  async round(signal: AbortSignal): Promise<number | void> {
    const { clock, metricsPath } = this.#options;
    const settings = this.#options.settings();
    if (!settings) {
      this.#record = this.#readAtMs = undefined;
      return rm(metricsPath, { force: true });
    }
    try {
      await this.#follow(settings, signal);
    } finally {
      // A backup also becomes overdue while its record cannot be read.
      this.#record ??= backupRecordFor(settings.target, undefined, clock.wallTime());
      await writeFileIfChanged(metricsPath, backupMetrics(this.#record, clock.wallTime()), { mode: 0o644 });
    }
    return POLL_MS;
  }

  async #follow(settings: BackupSettings, signal: AbortSignal): Promise<void> {
    const { clock, node, start } = this.#options;
    const kube = this.#options.kube();
    if (!kube) return;
    const stored = parseBackupRecord(
      (await kube.find(RESOURCES.configMap, BACKUP_OBJECT, { signal }))?.data?.[BACKUP_RECORD_ENTRY],
    );
    this.#readAtMs = clock.wallTime();
    this.#record = backupRecordFor(
      settings.target,
      stored?.target === settings.target ? stored : this.#record,
      this.#readAtMs,
    );
    const isRestore = isRestoreDue(stored, node, this.#readAtMs);
    const isBackup = isBackupDue(settings, stored, node, this.#readAtMs);
    if (clock.now() - this.#pausedAt < PAUSE_MS || !(isRestore || isBackup)) return;
    this.#pausedAt = clock.now();
    // A server has the memory for one restic, so it leaves backups to the others while it restores.
    await start(signal, isRestore ? "restore" : "due");
  }
}
