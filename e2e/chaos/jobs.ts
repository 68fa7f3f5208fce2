/** Held SLURM jobs, which must stay in the queue for the whole run. */
import type { Lab, Machine } from "@cluster-os/lab";
import { timed } from "../support/scenario.ts";
import { isReplicated, isSaved } from "../support/slurm-state.ts";
import { onMachine, submitOnce } from "../support/slurm.ts";
import { uniqueName } from "../support/users.ts";

/**
 * Submits a held job, and waits until it is replicated, because a failover may lose it before that. Returns its ID and its comment,
 * which distinguishes it from a loan that reuses the ID.
 */
export async function submitHeldJob(lab: Lab): Promise<string> {
  const comment = uniqueName("held-");
  const options = ["--hold", `--comment=${comment}`, "--output=/dev/null", "--wrap=true"];
  const id = await submitOnce(await lab.machine(1), ...options);
  await timed("the held job is saved and replicated", async () => {
    const [controller] = await controllersOf(lab);
    if (!controller || !(await isSaved(controller, comment))) return false;
    const others = (await lab.machines()).filter(({ number }) => number !== controller.number);
    const replicated = await Promise.all(others.map((machine) => isReplicated(controller, machine)));
    return replicated.filter(Boolean).length >= 2;
  });
  return `${id} ${comment}`;
}

/** The results of {@link submitHeldJob} that are no longer pending. */
export async function lostJobs(submitted: readonly string[]): Promise<readonly string[]> {
  const pending = await onMachine(1, "squeue", "--noheader", "--states=PENDING", "--format=%A %k");
  return submitted.filter((job) => !pending.split("\n").includes(job));
}

/** The machines on which slurmctld runs. */
export async function controllersOf(lab: Lab): Promise<readonly Machine[]> {
  const machines = await lab.machines();
  const running = await Promise.all(
    machines.map(async (machine) => (await machine.exec(["pidof", "slurmctld"])).exitCode === 0),
  );
  return machines.filter((_, at) => running[at]);
}
