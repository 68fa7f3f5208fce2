/** The SLURM commands for loans, and their output. */
import type { SlurmNodeSettings } from "@cluster-os/api";
import { SlurmOutputError } from "../command-output.ts";
import { RECOUNT } from "../user-limits.ts";
import type { JobRequest, LendAction, LendingState, LoanJob, NodeAllocation } from "./lend.ts";

export type Command = readonly [program: string, ...args: string[]];
type Queue = Pick<NonNullable<SlurmNodeSettings["pool"]>, "partition" | "maxTime">;

/** The highest priority that a job can have. */
const URGENT = 4_294_967_293;
const MIB: Readonly<Record<string, number>> = { "": 1, M: 1, G: 1024, T: 1024 ** 2 };

export const LOAN_SCRIPT = "exec /bin/sleep infinity # pod-loan";

const jobName = (node: string): string => `pod-loan@${node}`;

/** Queries the node, and then its loans' jobs. No field of a job is text that a user chose. */
export function allocationCommands(node: string): readonly [Command, Command] {
  const selection = ["--all", `--name=${jobName(node)}`, "--states=PENDING,CONFIGURING,RUNNING,SUSPENDED"];
  return [
    ["scontrol", "--oneliner", "show", "node", node],
    ["squeue", ...selection, "--noheader", "--noconvert", "--format=%A|%T|%N|%m|%l|%Q|%r"],
  ];
}

/** Parses the output of {@link allocationCommands}. Returns undefined for a node that is down, because its jobs may still run. */
export function parseAllocation(
  node: string,
  nodeText: string,
  jobsText: string,
): NodeAllocation | undefined {
  const [, cpus, memoryMib, state] =
    / CPUAlloc=(\d+) .*? AllocMem=(\d+) .*? State=(\S+)/.exec(nodeText) ?? [];
  if (state === undefined) throw new SlurmOutputError("cannot parse the output of scontrol show node");
  if (/\b(DOWN|UNKNOWN|NOT_RESPONDING)\b/.test(state)) return undefined;
  return {
    cpus: Number(cpus),
    memoryMib: Number(memoryMib),
    isDrained: state.includes("DRAIN"),
    jobs: jobsText.split("\n").flatMap((line) => (line === "" ? [] : parseLoanJob(node, line))),
  };
}

function parseLoanJob(node: string, line: string): LoanJob {
  const [id = "", state, nodes, memory = "", time, priority, reason] = line.split("|");
  if (!/^\d+$/.test(id) || reason === undefined)
    throw new SlurmOutputError("cannot parse a job in the output of squeue");
  const [, amount = "0", unit = ""] = /^(\d+)([MGT]?)$/.exec(memory) ?? [];
  const isPending = state === "PENDING";
  const isUsable = isPending ? priority !== "0" : nodes === node;
  return {
    id: Number(id),
    state: !isUsable ? "unusable" : isPending ? "pending" : state === "SUSPENDED" ? "suspended" : "running",
    memoryMib: Number(amount) * (MIB[unit] ?? 0),
    hasTimeLimit: time !== "UNLIMITED",
    isUrgent: Number(priority) >= URGENT,
    reason,
  };
}

export function lendCommand(action: LendAction, node: string, queue: Queue): Command {
  switch (action.kind) {
    case "submit":
      return submitCommand(action.loan, node, queue);
    case "prioritize":
      return ["scontrol", "update", `JobId=${action.job}`, `Priority=${URGENT}`];
    case "remove-time-limit":
      return ["scontrol", "update", `JobId=${action.job}`, "TimeLimit=UNLIMITED"];
    case "waive-limits":
      return ["scontrol", "update", `JobId=${action.job}`, "Licenses="];
    case "restore-limits":
      return ["scontrol", "update", `JobId=${action.job}`, `Licenses=${RECOUNT}`];
    case "suspend":
      return ["scontrol", "suspend", String(action.job)];
    case "cancel":
      return ["scancel", String(action.job)];
  }
}

/** The job touches no home directory, and prints its ID. */
function submitCommand({ owner, comment, cpus, memoryMib }: JobRequest, node: string, queue: Queue): Command {
  const sbatch: Command = [
    "sbatch",
    "--parsable",
    `--job-name=${jobName(node)}`,
    `--comment=${comment}`,
    `--partition=${queue.partition}`,
    `--time=${queue.maxTime}`,
    `--nodelist=${node}`,
    `--cpus-per-task=${Math.max(1, cpus)}`,
    `--mem=${memoryMib}M`,
    "--no-requeue",
    "--export=NIL",
    "--chdir=/",
    "--output=/dev/null",
    `--wrap=${LOAN_SCRIPT}`,
  ];
  return owner === undefined
    ? sbatch
    : ["setpriv", `--reuid=${owner}`, `--regid=${owner}`, "--clear-groups", ...sbatch];
}

/** The file that slurm-await-memory reads: the node and the most memory that its jobs may have, then each loan's job and memory. */
export function renderClaim(node: string, poolMib: number, { claimedMib, loans }: LendingState): string {
  const jobs = loans.flatMap(({ job, hasStarted, memoryMib }) => (hasStarted ? `${job} ${memoryMib}\n` : []));
  return [`${node} ${Math.floor(poolMib - claimedMib)}\n`, ...jobs].join("");
}
