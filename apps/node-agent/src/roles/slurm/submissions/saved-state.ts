import { open, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { SKIPPED_RANGES_MAX, SkippedIds, type SavedJobs } from "@cluster-os/api";
import { directoryChanged, runProgram } from "@cluster-os/host";
import type { Trigger } from "@cluster-os/reconcile";
import {
  JOB_STATE_HEADER_BYTES,
  knownIn,
  nextJobIdOf,
  parseFinishedTasks,
  parseSubmitTimes,
  Receipt,
  SUBMIT_TIMES_ARGUMENTS,
  type KnownJobs,
} from "@cluster-os/slurm";
import type { Timeouts } from "@cluster-os/std";
import { readFileIfExists, readJsonIfValid, writeFileAtomic } from "@cluster-os/std/drivers";
import { COMPLETIONS } from "../completions.ts";
import { SLURM_PATHS } from "../drivers/files.ts";
import { CONTROLLER_ENVIRONMENT, TIMEOUT_MS } from "../drivers/programs.ts";

/** start-slurmctld creates these files empty, before it changes job_state. node-agent adds the known jobs. */
const SKIPPED = /^skipped-ids\.(\d+)-(\d+)$/;
const RECEIPTS = "cluster-os-receipts.json";
const Receipts = Receipt.array();

const pathOf = (name: string): string => join(SLURM_PATHS.state, name);

/** The record of submissions in slurmctld's replicated directory. Only the controller's node may use it. */
export class SavedState {
  readonly changed: Trigger = directoryChanged(SLURM_PATHS.state, (name) => name === "job_state");
  readonly #timeouts: Timeouts;

  constructor(timeouts: Timeouts) {
    this.#timeouts = timeouts;
  }

  /** The next job ID of the last save, or 0 before the first. The file is briefly missing during a save. */
  async nextId(): Promise<number> {
    return (await nextIdIn("job_state")) ?? (await nextIdIn("job_state.old")) ?? 0;
  }

  /** Queries slurmctld, and reads the completion log unless it knows all of `ids`. */
  async knownJobs(signal: AbortSignal, ids?: readonly number[]): Promise<KnownJobs> {
    const env = { ...CONTROLLER_ENVIRONMENT, SLURM_TIME_FORMAT: "%s" };
    const options = { signal, env, timeoutMs: this.#timeouts.ms(TIMEOUT_MS) };
    const submitTimes = parseSubmitTimes(await runProgram("squeue", SUBMIT_TIMES_ARGUMENTS, options));
    const log = ids?.every((id) => submitTimes.has(id)) ? "" : await readCompletions();
    return { submitTimes, finishedTasks: parseFinishedTasks(log) };
  }

  /** What the local directory has. A newly skipped range needs a response from slurmctld. */
  async savedJobs(signal: AbortSignal): Promise<SavedJobs> {
    const below = await this.nextId();
    const skipped: SkippedIds[] = [];
    if (below === 0) return { below, skipped };
    for (const { file, from, to } of await skippedRanges()) {
      const stored = await readJsonIfValid(pathOf(file), SkippedIds);
      // A completed range lies ahead only after the IDs have wrapped around.
      if (skipped.length === SKIPPED_RANGES_MAX || (stored && to > below)) await rm(pathOf(file));
      else if (to <= below) {
        const range = stored ?? { from, to, known: knownIn({ from, to }, await this.knownJobs(signal)) };
        if (!stored) await writeFileAtomic(pathOf(file), JSON.stringify(range), { mode: 0o600 });
        skipped.push(range);
      }
    }
    return { below, skipped };
  }

  /** Selects the receipts whose jobs a snapshot may lack. One that is being taken can still have the previous save. */
  async atRisk(receipts: readonly Receipt[]): Promise<readonly Receipt[]> {
    const below = (await nextIdIn("job_state.old")) ?? 0;
    const ranges = await skippedRanges();
    return receipts.filter(({ id }) => id >= below || ranges.some(({ from, to }) => id >= from && id < to));
  }

  async receipts(): Promise<readonly Receipt[]> {
    return (await readJsonIfValid(pathOf(RECEIPTS), Receipts)) ?? [];
  }

  /** The file is for the other replicas, so it need not reach this disk first. */
  async writeReceipts(receipts: readonly Receipt[]): Promise<void> {
    const draft = pathOf(`${RECEIPTS}.new`);
    await rm(draft, { force: true });
    await writeFile(draft, JSON.stringify(receipts), { mode: 0o600, flag: "wx" });
    await rename(draft, pathOf(RECEIPTS));
  }
}

async function nextIdIn(name: string): Promise<number | undefined> {
  try {
    await using file = await open(pathOf(name));
    const { buffer, bytesRead } = await file.read(
      Buffer.alloc(JOB_STATE_HEADER_BYTES),
      0,
      JOB_STATE_HEADER_BYTES,
      0,
    );
    return bytesRead === 0 ? undefined : nextJobIdOf(buffer.subarray(0, bytesRead));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** Newest first. */
async function skippedRanges(): Promise<readonly { file: string; from: number; to: number }[]> {
  return (await readdir(SLURM_PATHS.state))
    .flatMap((file) => {
      const [, from, to] = SKIPPED.exec(file) ?? [];
      return to === undefined ? [] : [{ file, from: Number(from), to: Number(to) }];
    })
    .sort((one, other) => other.from - one.from);
}

/** Starts again if the log was rotated meanwhile. */
async function readCompletions(): Promise<string> {
  const list = async (): Promise<string[]> =>
    (await readdir(SLURM_PATHS.state)).filter((name) => name.startsWith(COMPLETIONS)).sort();
  const names = await list();
  const parts = await Promise.all(names.map((name) => readFileIfExists(pathOf(name))));
  if ((await list()).join() !== names.join()) return readCompletions();
  return parts.map((part) => part?.toString("utf8") ?? "").join("\n");
}
