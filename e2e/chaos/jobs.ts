/** Held SLURM jobs, which must stay in the queue for the whole run. */
import type { Lab, Machine } from "@cluster-os/lab";
import { patch } from "../support/cluster-os.ts";
import { eventually } from "../support/scenario.ts";
import { onMachine, submit } from "../support/slurm.ts";
import { uniqueName } from "../support/users.ts";

export async function useDurableSubmissions(lab: Lab): Promise<void> {
  await patch("slurmcluster", "default", { spec: { controller: { submissions: "Durable" } } });
  for (const machine of await lab.machines())
    await eventually(`Durable on ${machine.name}`, () =>
      machine.run(["grep", 'MODE = "Durable"', "/run/slurm/conf/cli_filter.lua"]),
    );
}

/** Submits a held job. Returns its ID and its comment, which distinguishes it from a loan that reuses the ID. */
export async function submitHeldJob(machine: Machine): Promise<string> {
  const comment = uniqueName("held-");
  return `${await submit(machine, "--hold", `--comment=${comment}`, "--output=/dev/null", `--wrap=: ${comment}`)} ${comment}`;
}

/** The results of {@link submitHeldJob} that are no longer pending, or have lost their script. */
export async function lostJobs(submitted: readonly string[]): Promise<readonly string[]> {
  const pending = await onMachine(1, "squeue", "--noheader", "--states=PENDING", "--format=%A %k");
  const queued = submitted.filter((job) => pending.split("\n").includes(job));
  const print = 'for job; do scontrol write batch_script "${job% *}" -; done';
  const scripts = await onMachine(1, "sh", "-ec", print, "sh", ...queued);
  return submitted.filter((job) => !scripts.includes(job.replace(/^\d+/, ":")));
}

/** The machines on which slurmctld runs. */
export async function controllersOf(lab: Lab): Promise<readonly Machine[]> {
  const machines = await lab.machines();
  const running = await Promise.all(
    machines.map(async (machine) => (await machine.exec(["pidof", "slurmctld"])).exitCode === 0),
  );
  return machines.filter((_, at) => running[at]);
}
