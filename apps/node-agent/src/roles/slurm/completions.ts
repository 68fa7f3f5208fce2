/** The name of slurmctld's job completion log, in the replicated state directory. */
export const COMPLETIONS = "completions";

/** About 330 jobs. At most this much is replicated again when a job finishes. */
const PART_BYTES = 128 * 1024;
/** The number of rotated parts that are retained. They never change, and cover the last 10,000 jobs. */
const PARTS = 32;

export interface CompletionsPlan {
  /** The new name of the current part. */
  readonly rotateTo: string;
  /** The rotated parts to delete. */
  readonly remove: readonly string[];
}

/** Plans the rotation of the log, whose size is `bytes`. slurmctld must reopen the log afterwards. */
export function planCompletions(names: readonly string[], bytes: number): CompletionsPlan | undefined {
  if (bytes < PART_BYTES) return undefined;
  const parts = names.filter(isPart).sort();
  const last = Number(parts.at(-1)?.slice(COMPLETIONS.length + 1) ?? 0);
  const rotatedName = `${COMPLETIONS}.${String(last + 1).padStart(8, "0")}`;
  return { rotateTo: rotatedName, remove: [...parts, rotatedName].slice(0, -PARTS) };
}

/** Whether slurmctld still writes to the last rotated part, because the signal to reopen the log was not sent or was missed. */
export function isPartOpen(names: readonly string[]): boolean {
  return !names.includes(COMPLETIONS) && names.some(isPart);
}

function isPart(name: string): boolean {
  return /^completions\.\d{8}$/.test(name);
}
