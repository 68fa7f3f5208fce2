import { randomUUID } from "node:crypto";
import type { SlurmClusterObject } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { isControllerUnavailable } from "@cluster-os/lab-cluster";
import { kubectlJson, labMachine } from "./cluster-os.ts";
import { retryWhile } from "./outages.ts";
import { timed } from "./scenario.ts";

/** A user of docs/examples/slurmcluster.yaml. */
export const USER = "ada";

export function slurmCluster(): Promise<SlurmClusterObject> {
  return kubectlJson<SlurmClusterObject>("get", "slurmcluster", "default");
}

/** Runs a command that must succeed on machine `number`, and returns its trimmed output. */
export async function onMachine(number: number, ...command: readonly string[]): Promise<string> {
  return (await (await labMachine(number)).run(command)).trim();
}

/** Like {@link onMachine}, but as a user who is declared in the spec, in their home directory. */
export function asUser(number: number, ...command: readonly string[]): Promise<string> {
  return onMachine(
    number,
    "setpriv",
    `--reuid=${USER}`,
    `--regid=${USER}`,
    "--init-groups",
    "--reset-env",
    ...command,
  );
}

/** Waits until each machine has the account of {@link USER}, and SLURM has all of them idle. */
export async function waitForUser(machines: readonly Machine[]): Promise<void> {
  for (const machine of machines)
    await timed(`${USER} on ${machine.name}`, async () => (await machine.exec(["id", USER])).exitCode === 0);
  await waitForIdle(machines);
}

/** Waits until SLURM has as many idle nodes as there are machines. */
export async function waitForIdle(machines: readonly Machine[]): Promise<void> {
  const queried = machines[0]?.number ?? 1;
  await timed("all idle", async () => (await nodeStates(queried))?.["idle"] === machines.length);
}

/** Submits a job on a machine, and returns its ID. */
export function submit(machine: Machine, ...args: readonly string[]): Promise<string> {
  return onMachine(machine.number, "sbatch", "--parsable", "--chdir=/tmp", ...args);
}

/** Repeats a SLURM command while slurmctld does not respond, if the scenario tolerates outages. */
export function withController<T>(attempt: (isRepeat: boolean) => Promise<T>): Promise<T> {
  return retryWhile(isControllerUnavailable, attempt);
}

/** Like {@link submit}, but retries through an outage of slurmctld without submitting the job twice. */
export function submitOnce(machine: Machine, ...args: readonly string[]): Promise<string> {
  const name = randomUUID();
  const squeue = ["squeue", "--noheader", "--states=all", `--name=${name}`, "--format=%i"];
  return withController(async (isRepeat) => {
    const accepted = isRepeat ? await onMachine(machine.number, ...squeue) : "";
    return accepted || submit(machine, `--job-name=${name}`, ...args);
  });
}

/** Returns a job's state as queried on a machine, or undefined while slurmctld does not respond. */
export async function jobState(machine: Machine, id: string): Promise<string | undefined> {
  const job = await onMachine(machine.number, "scontrol", "show", "job", id).catch(() => "");
  return /JobState=([A-Z_]+)/.exec(job)?.[1];
}

/** Counts SLURM's nodes by state. Returns undefined while slurmctld does not respond. */
export async function nodeStates(number: number): Promise<Readonly<Record<string, number>> | undefined> {
  const sinfo = ["sinfo", "--noheader", "--Node", "--format=%N %T"];
  const lines = await onMachine(number, ...sinfo).catch(() => undefined);
  if (lines === undefined) return undefined;
  const nodes = new Map(lines.split("\n").map((line) => line.split(" ") as [string, string]));
  const counts: Record<string, number> = {};
  for (const state of nodes.values()) counts[state] = (counts[state] ?? 0) + 1;
  return counts;
}

/**
 * Prints slurmctld's PID and its start time in ticks since boot, or fails if it does not run. It selects the fencer's child,
 * because slurmctld's own children have the same name.
 */
const SLURMCTLD_PROGRAM = [
  "import subprocess",
  "fencer = subprocess.check_output(['pidof', '-s', 'fencer'], text=True).strip()",
  "child = open(f'/proc/{fencer}/task/{fencer}/children').read().split()[0]",
  "print(child, open(f'/proc/{child}/stat').read().rsplit(')', 1)[1].split()[19])",
].join("\n");

export function slurmctld(number: number): Promise<string> {
  return onMachine(number, "python3", "-c", SLURMCTLD_PROGRAM);
}

/** Like {@link slurmctld}, but returns undefined if it does not run. */
export async function findSlurmctld(machine: Machine): Promise<string | undefined> {
  const { exitCode, stdout } = await machine.exec(["python3", "-c", SLURMCTLD_PROGRAM]);
  return exitCode === 0 ? stdout.trim() : undefined;
}

/** What slurmctld logs once it has loaded its saved state. */
export const TOOK_OVER = "Running as primary controller";

/** What slurmctld logs for each accepted job. */
export const ACCEPTED_JOB = "_slurm_rpc_submit_batch_job: JobId=";

/** Returns when slurmctld logged lines with this text, in milliseconds. All lab machines share one clock. */
export async function slurmctldLogTimes(machine: Machine, text: string): Promise<readonly number[]> {
  const { stdout } = await machine.exec(["grep", "--fixed-strings", text, "/var/log/slurm/slurmctld.log"]);
  return [...stdout.matchAll(/^\[(.+?)\]/gm)].map(([, time = ""]) => Date.parse(time));
}

/** An MPI program whose rank 0 prints the number of hosts, the number of ranks and the sum of the ranks. */
export const MPI_PROGRAM = [
  "from mpi4py import MPI",
  "import socket",
  "world = MPI.COMM_WORLD",
  "hosts = world.gather(socket.gethostname(), root=0)",
  "total = world.allreduce(world.rank)",
  "if world.rank == 0: print(len(set(hosts)), world.size, total)",
].join("\n");
