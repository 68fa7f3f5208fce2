/** slurmctld's file of the jobs that have ended, as slurm.conf names it in the directory that is kept on several machines. */
export const COMPLETIONS = "completions";

/** Some 330 jobs: whenever one ends, this much is copied anew at most. */
const PART_BYTES = 128 * 1024;
/** As many older parts are kept, which never change: with them, the last 10,000 jobs. */
const PARTS = 32;

export interface CompletionsPlan {
  /** The name under which the present part is put aside. */
  readonly aside: string;
  /** Older parts that are not kept any longer. */
  readonly remove: readonly string[];
}

/** What to do so that the file stays small; slurmctld has to begin another one after it. `bytes` is its size. */
export function planCompletions(names: readonly string[], bytes: number): CompletionsPlan | undefined {
  if (bytes < PART_BYTES) return undefined;
  const parts = names.filter(isPart).sort();
  const last = Number(parts.at(-1)?.slice(COMPLETIONS.length + 1) ?? 0);
  const aside = `${COMPLETIONS}.${String(last + 1).padStart(8, "0")}`;
  return { aside, remove: [...parts, aside].slice(0, -PARTS) };
}

/** Whether slurmctld goes on in the part that was put aside last: it begins another one as soon as it is told, and was not, or did not hear it. */
export function isPartOpen(names: readonly string[]): boolean {
  return !names.includes(COMPLETIONS) && names.some(isPart);
}

function isPart(name: string): boolean {
  return /^completions\.\d{8}$/.test(name);
}
