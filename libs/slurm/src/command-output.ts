import type { SlurmNodeSettings } from "@cluster-os/api";
import { z } from "zod";

/** The output of a SLURM command is malformed or reports an error. Callers must not infer any node or job state from it. */
export class SlurmOutputError extends Error {
  /** The released name, which callers may compare. */
  override readonly name = "SlurmAnswerError";
}

/** One node as SLURM sees it. */
export interface NodeView {
  readonly name: string;
  /** For example IDLE and DRAIN. */
  readonly states: readonly string[];
  /** Empty if no reason is set. */
  readonly reason: string;
  /** The user who set the reason, which can be SLURM's own account. */
  readonly reasonBy: string;
  /** The node's Comment field. Empty if none is set. */
  readonly comment: string;
}

/** A node with the resources and features that slurmctld recorded when it registered. */
export interface RegisteredNode extends NodeView {
  readonly settings: SlurmNodeSettings;
}

export interface JobCounts {
  readonly running: number;
  readonly pending: number;
}

/** A running job and its start time in Unix seconds. */
export interface RunningJob {
  readonly id: number;
  readonly startedAt: number;
}

export interface Queue {
  readonly counts: JobCounts;
  readonly running: readonly RunningJob[];
  /** Jobs that are held because they failed to launch on a node. */
  readonly launchFailed: readonly number[];
}

/** slurmctld's reason for such a job. */
const LAUNCH_FAILED = "launch failed requeued held";

const Problem = z.object({ description: z.string().optional(), error: z.string().optional() });
const CommonFields = { errors: z.array(Problem).default([]) };
const Nodes = z.object({
  ...CommonFields,
  nodes: z.array(
    z.object({
      name: z.string(),
      state: z.array(z.string()).min(1),
      reason: z.string().default(""),
      reason_set_by_user: z.string().default(""),
      comment: z.string().default(""),
      cpus: z.int(),
      sockets: z.int().default(1),
      cores: z.int().default(1),
      threads: z.int().default(1),
      specialized_cores: z.int().default(0),
      real_memory: z.int(),
      temporary_disk: z.int().default(0),
      features: z.array(z.string()),
      gres: z.string(),
    }),
  ),
});
/**
 * The arguments and environment of squeue for {@link parseJobs}. The output has one short line per job, because `--json` takes
 * eight megabytes for a thousand jobs. None of the fields contains user-supplied text.
 */
export const SQUEUE_QUERY = {
  args: ["--format=%A|%T|%S|%r"],
  env: { SLURM_TIME_FORMAT: "%s" },
} as const;
const QUEUE_HEADER = "JOBID|STATE|START_TIME|REASON";

/** Parses `scontrol show nodes --json`. Throws a {@link SlurmOutputError} if the output is incomplete or reports an error. */
export function parseNodes(text: string): readonly RegisteredNode[] {
  return read(Nodes, text, "scontrol show nodes").nodes.map((node) => {
    // Strip the socket affinity, as in gpu:2(S:0-1).
    const gres = node.gres.replaceAll(/\([^)]*\)/g, "");
    // A node that registers only its number of CPUs gets a socket for each.
    const hasTopology = node.cores * node.threads > 1 || node.specialized_cores > 0;
    return {
      name: node.name,
      states: node.state,
      reason: node.reason,
      reasonBy: node.reason_set_by_user,
      comment: node.comment,
      settings: {
        cpus: node.cpus - node.specialized_cores * node.threads,
        ...(hasTopology && {
          cores: {
            sockets: node.sockets,
            perSocket: node.cores,
            threads: node.threads,
            withheld: node.specialized_cores,
          },
        }),
        memoryMib: node.real_memory,
        ...(node.temporary_disk > 0 && { tmpDiskMib: node.temporary_disk }),
        features: node.features,
        ...(gres !== "" && { gres }),
      },
    };
  });
}

/** Parses the output of {@link SQUEUE_QUERY}. Throws a {@link SlurmOutputError} if it is malformed. */
export function parseJobs(text: string): Queue {
  const [header, ...lines] = text.trimEnd().split("\n");
  if (header !== QUEUE_HEADER) throw new SlurmOutputError("cannot parse the output of squeue");
  const jobs = lines.map(parseJob);
  const count = (...states: readonly string[]): number =>
    jobs.filter(({ state }) => states.includes(state)).length;
  return {
    counts: { running: count("RUNNING", "COMPLETING", "CONFIGURING"), pending: count("PENDING") },
    running: jobs.flatMap(({ id, state, startedAt }) =>
      state === "RUNNING" && startedAt !== undefined ? [{ id, startedAt }] : [],
    ),
    launchFailed: jobs.flatMap(({ id, reason }) => (reason === LAUNCH_FAILED ? [id] : [])),
  };
}

interface QueuedJob {
  readonly id: number;
  readonly state: string;
  readonly startedAt: number | undefined;
  readonly reason: string;
}

function parseJob(line: string): QueuedJob {
  const [, id, state, start, reason] = /^(\d+)\|([A-Z_]+)\|(\d+|N\/A)\|(.*)$/.exec(line) ?? [];
  if (id === undefined || state === undefined || reason === undefined) {
    throw new SlurmOutputError("cannot parse a job in the output of squeue");
  }
  return { id: Number(id), state, startedAt: start === "N/A" ? undefined : Number(start), reason };
}

const DOWN = ["DOWN", "FAIL", "NOT_RESPONDING", "ERROR", "UNKNOWN", "FUTURE"];

/** Counts the nodes that are available, down and drained. Each node is in exactly one of these categories. */
export function summarise(nodes: readonly NodeView[]): {
  readonly total: number;
  readonly available: number;
  readonly down: number;
  readonly drained: number;
} {
  const has = ({ states }: NodeView, wanted: readonly string[]): boolean =>
    states.some((state) => wanted.includes(state));
  const down = nodes.filter((node) => has(node, DOWN));
  const drained = nodes.filter((node) => !has(node, DOWN) && has(node, ["DRAIN"]));
  return {
    total: nodes.length,
    available: nodes.length - down.length - drained.length,
    down: down.length,
    drained: drained.length,
  };
}

function read<Shape extends z.ZodType<{ errors: readonly z.output<typeof Problem>[] }>>(
  shape: Shape,
  text: string,
  what: string,
): z.output<Shape> {
  const { data, error } = shape.safeParse(jsonOf(text, what));
  if (!data) throw new SlurmOutputError(`cannot parse the output of ${what}`, { cause: error });
  const [problem] = data.errors;
  if (problem) throw new SlurmOutputError(`${what}: ${problem.error ?? problem.description ?? "failed"}`);
  return data;
}

function jsonOf(text: string, what: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new SlurmOutputError(`the output of ${what} is not JSON`, { cause });
  }
}
