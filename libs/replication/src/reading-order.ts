import { compareText } from "@cluster-os/std";

/**
 * Describes how a service writes its directory, so that the directory can be scanned while the service runs: the order in which
 * to read files, the fallbacks for a file that is being replaced, and the files to exclude.
 */
export interface ReadingOrder {
  /**
   * Files that match an earlier stage are read first, and files that match none are read last. Anything that an earlier file
   * refers to is therefore at least as new as that file.
   */
  readonly stages: readonly RegExp[];
  /** Paths that are not replicated, such as temporary files, locks and node-specific files. */
  readonly excluded: RegExp;
  /**
   * Fallback suffixes. With ".old", `job_state.old` is read if `job_state` is missing. It is not replicated under its own name.
   */
  readonly standIns: readonly string[];
  /** Required files, which are never removed once they exist. A scan fails if it finds neither such a file nor its fallback. */
  readonly lasting: RegExp;
  /**
   * Directories to watch for changes ("" is the root). A change elsewhere is detected with the next watched change or by the
   * periodic rescan.
   */
  readonly watched: RegExp;
  /**
   * Files and directories that never change once complete. They can only be removed, which shows in their parent directory, and
   * their names are not reused. After they have been stable for a while, only full scans check them.
   */
  readonly writtenOnce: RegExp;
}

/** One file to read from the first of `sources` that exists, and to store as `path`. */
export interface ReadStep {
  readonly path: string;
  readonly sources: readonly string[];
}

const NOTHING = /(?!)/;

/** For services that replace each file by rename and need no particular reading order. */
export const plainReadingOrder: ReadingOrder = {
  stages: [],
  excluded: NOTHING,
  standIns: [],
  lasting: NOTHING,
  watched: /^/,
  writtenOnce: NOTHING,
};

/**
 * The reading order of slurmctld's StateSaveLocation, as observed with SLURM 24.11.
 *
 * slurmctld writes `X.new`, unlinks `X.old`, links `X` to `X.old`, unlinks `X`, links `X.new` to `X` and unlinks `X.new`. `X` is
 * missing for some milliseconds, but either `X` or `X.old` always exists, and no file changes once it has its final name.
 *
 * A job's script and environment are in `hash.N/job.ID` before `job_state` refers to the job. Reading `job_state` first therefore
 * guarantees that every job in it has its script. slurmctld deletes the directories of jobs that are not in `job_state`, so job
 * directories are not watched: a new one matters only after the next save, which happens every five seconds.
 *
 * `heartbeat` is used only by two controllers that share a file system.
 */
export const slurmReadingOrder: ReadingOrder = {
  stages: [/^job_state$/, /^node_state$/, /^[^/]+$/],
  excluded: /\.new$|^heartbeat$/,
  standIns: [".old"],
  lasting: /^(job_state|node_state|clustername|assoc_mgr_state|last_tres)$/,
  watched: /^$/,
  writtenOnce: /^hash\.\d+\/job\.\d+(\/|$)/,
};

/**
 * Returns the files to read, in order. `files` are the listed paths and `before` those of the previous snapshot, which are needed
 * because a file that is being replaced may be missing from the listing.
 */
export function planReading(
  order: ReadingOrder,
  files: readonly string[],
  before: readonly string[] = [],
): readonly ReadStep[] {
  const required = before.filter((path) => order.lasting.test(path));
  const paths = new Set([...files, ...required].map((path) => originalOf(order, path)));
  const stages = Array.from({ length: order.stages.length + 1 }, (): string[] => []);
  for (const path of paths) if (isReplicatedPath(order, path)) stages[stageOf(order, path)]?.push(path);
  return stages.flatMap((stage) =>
    // Try the original name again after each fallback, because the file may be back by then.
    stage.sort(compareText).map((path) => ({
      path,
      sources: [path, ...order.standIns.flatMap((suffix) => [path + suffix, path])],
    })),
  );
}

export function isReplicatedPath(order: ReadingOrder, path: string): boolean {
  return !order.excluded.test(path);
}

/** Returns whether a listed file may be omitted if it has been removed since the listing. */
export function mayVanish(order: ReadingOrder, path: string): boolean {
  return !order.lasting.test(path);
}

function originalOf({ standIns }: ReadingOrder, path: string): string {
  const suffix = standIns.find((ending) => path.endsWith(ending) && path.length > ending.length);
  return suffix === undefined ? path : path.slice(0, -suffix.length);
}

function stageOf({ stages }: ReadingOrder, path: string): number {
  const at = stages.findIndex((stage) => stage.test(path));
  return at < 0 ? stages.length : at;
}
