import type { NodeView, Queue } from "./command-output.ts";
import type { DesiredDrain } from "./desired-drain.ts";

/** slurmctld's drain reason for a node that rejected a job because it was already running it. */
const DUPLICATE = "Duplicate jobid";

export type DuplicateJobAction =
  { readonly kind: "release"; readonly job: number } | { readonly kind: "resume"; readonly node: string };

/**
 * Plans the recovery from jobs that were started twice. A slurmctld that resumes from saved state may start a job that is already
 * running. The job is then killed and requeued, as intended, but SLURM also drains the node and holds the job until an
 * administrator intervenes (seen with 24.11.5).
 *
 * Jobs are released before nodes are resumed, because the drain is the only record of the incident. Jobs held after other launch
 * failures are indistinguishable, so they are released too, once for each such node. A node that has a desired drain stays
 * drained, and `planDrains` takes it over.
 */
export function planDuplicateJobs(
  nodes: readonly NodeView[],
  { launchFailed }: Queue,
  desired: readonly DesiredDrain[],
): readonly DuplicateJobAction[] {
  const drained = nodes.filter((node) => isDuplicateJobDrain(node) && !node.states.includes("COMPLETING"));
  if (drained.length === 0) return [];
  const resumed = drained.filter(({ name }) => !desired.some(({ node }) => node === name));
  return [
    ...launchFailed.map((job) => ({ kind: "release", job }) as const),
    ...resumed.map(({ name: node }) => ({ kind: "resume", node }) as const),
  ];
}

/** Returns whether slurmctld drained the node for rejecting a job that it was already running. */
export function isDuplicateJobDrain({ states, reason, reasonBy }: NodeView): boolean {
  return states.includes("DRAIN") && reason === DUPLICATE && reasonBy === "slurm";
}
