import type { Machine } from "@cluster-os/lab";

/** Submits a job on `machine`, and returns whether SLURM accepted it. The job is held, because only submission is measured. */
export async function submitHeld(machine: Machine): Promise<boolean> {
  const { exitCode } = await machine.exec(["sbatch", "--parsable", "--hold", "--chdir=/tmp", "--wrap=true"]);
  return exitCode === 0;
}

export async function cancelAll(machine: Machine): Promise<void> {
  await machine.run(["scancel", "--user=root"]);
}
