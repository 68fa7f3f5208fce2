import { CommandError, type Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import type { Context } from "../cluster/context.ts";
import type { LabMachine } from "../cluster/hosts.ts";

/** Each process reports its host, and all of them sum their ranks: 0 + 1 + 2 for three processes. */
const MPI_PROGRAM = `from mpi4py import MPI
world = MPI.COMM_WORLD
hosts = world.gather(MPI.Get_processor_name())
total = world.allreduce(world.rank)
if world.rank == 0: print(*(f"rank {rank} on {host}" for rank, host in enumerate(hosts)), f"sum {total}", sep="\\n")`;

const SLURM_TIMEOUT_MS = 180_000;
/** The job's time limit. */
const LIMIT_MINUTES = 5;
/** A working directory that exists on every node, for every user. */
const WORKING_DIRECTORY = "/tmp";

/**
 * Waits until all nodes are idle in SLURM, and runs an MPI program with one process per node on this
 * terminal.
 */
export async function runMpiJob(
  machines: readonly LabMachine[],
  timeouts: Timeouts,
  context: Context,
): Promise<void> {
  const [machine] = machines;
  if (machine === undefined) return;
  const count = machines.length;
  const timeoutMs = timeouts.ms(SLURM_TIMEOUT_MS);
  await waitFor(async () => (await idleNodes(machine)) === count, {
    what: "SLURM's nodes",
    timeoutMs,
    everyMs: context.pollMs,
  }).catch((cause: unknown) => {
    throw new CommandError(
      `SLURM did not have all ${count} nodes idle within ${timeoutMs / 1000} s; the cluster is still running`,
      { hint: `${context.program} kubectl describe slurmclusters`, cause },
    );
  });
  const srun = [
    "srun",
    "--mpi=pmix",
    `--nodes=${count}`,
    `--ntasks=${count}`,
    `--chdir=${WORKING_DIRECTORY}`,
    `--time=${LIMIT_MINUTES}`,
  ];
  context.stdout.write(`\n$ ${srun.join(" ")} python3 -c '${MPI_PROGRAM}'\n`);
  const exitCode = await machine.run([...srun, "python3", "-c", MPI_PROGRAM]);
  if (exitCode !== 0) {
    throw new CommandError(`the MPI job failed with exit code ${exitCode}; the cluster is still running`, {
      log: `${context.program} logs ${machine.name} --unit slurmd`,
      hint: `${context.program} kubectl describe slurmclusters`,
    });
  }
}

/** Counts the idle nodes. Returns 0 while SLURM does not respond. */
async function idleNodes(machine: LabMachine): Promise<number> {
  const { exitCode, stdout } = await machine.capture([
    ...["sinfo", "--noheader", "--Node", "--states=idle", "--format=%N"],
  ]);
  return exitCode === 0 ? new Set(stdout.split("\n").filter((line) => line !== "")).size : 0;
}
