/** Addresses exactly one job. An array's last task has the array's numeric ID, with which SLURM selects every task. */

export type Query = (program: string, args: readonly string[]) => Promise<string>;

/** Such as 12_3 for a task of an array, and otherwise the ID. Undefined if squeue does not list the job. */
export async function selectorOf(id: number, query: Query): Promise<string | undefined> {
  const args = ["--array", "--noheader", "--format=%A %i", `--jobs=${id}`];
  const listed = await query("squeue", args).catch(() => "");
  const selector = new RegExp(`^${id} (\\S+)$`, "m").exec(listed)?.[1];
  return selector === undefined || selector.includes("_") ? selector : String(id);
}

/** scontrol's arguments for an update that changes nothing. Undefined if the job has ended, or has no single name. */
export async function emptyUpdate(id: number, query: Query): Promise<readonly string[] | undefined> {
  const job = await selectorOf(id, query);
  if (job === undefined) return undefined;
  const name = await query("squeue", ["--noheader", "--format=%j", `--jobs=${job}`]).catch(() => "");
  // The ID of a heterogeneous job lists a name for each component.
  return name === "" || name.includes("\n") ? undefined : ["update", `JobId=${job}`, `JobName=${name}`];
}
