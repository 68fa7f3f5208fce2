/** Decides which snapshots must exist, and which of their files to read. */
import { MAX_MANUAL_SNAPSHOTS, parseFileSnapshots } from "@cluster-os/api";
import type { TakenSnapshot } from "../support/file-snapshots.ts";

export interface AcknowledgedSnapshot extends TakenSnapshot {
  /** The files that were flushed before the request, oldest first. */
  readonly files: readonly string[];
}

/** How many files of an earlier snapshot each round reads. Reading all of them would leave little time for faults. */
export const SAMPLE_SIZE = 20;

/**
 * Compares the acknowledged snapshots with the entries of a `.snap` directory. A snapshot is neither present nor lost if retention has
 * removed it. Newer ones count toward the limit whether or not they were acknowledged.
 */
export function findSnapshots<T extends TakenSnapshot>(
  acknowledged: readonly T[],
  entries: readonly string[],
): { readonly present: readonly T[]; readonly lost: readonly T[] } {
  const manual = parseFileSnapshots(entries.map((entry) => entry.replace(/^_(.+)_1$/, "$1")))
    .filter(({ kind }) => kind === "manual")
    .map(({ name }) => name);
  // Names sort by time.
  const hasExpired = ({ name }: T): boolean =>
    manual.filter((other) => other > name).length >= MAX_MANUAL_SNAPSHOTS;
  return {
    present: acknowledged.filter(({ name }) => manual.includes(name)),
    lost: acknowledged.filter((one) => !manual.includes(one.name) && !hasExpired(one)),
  };
}

/** The files that were flushed last, which a snapshot is most likely to miss. */
export function sampleOf({ files }: AcknowledgedSnapshot): readonly string[] {
  return files.slice(-SAMPLE_SIZE);
}
