import type { ClusterStatus } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { kubectl, must } from "../support/cluster-os.ts";
import { nodeStates } from "../support/slurm.ts";
import { hasSharedHome, isRedundant } from "../support/storage.ts";
import { findProblem as findClusterProblem } from "../support/health.ts";
import { controllersOf, lostJobs } from "./jobs.ts";
import { NAMESPACE } from "./writer.ts";

/** A node with loans may be idle or not. A suffix such as the `*` of an unresponsive node makes a state unusable. */
const USABLE_STATES = ["idle", "mixed", "allocated"];

/** What no fault may change. */
export interface Identity {
  readonly clusterId: string;
  /** Each node's index, by its name. */
  readonly indexes: Readonly<Record<string, number>>;
}

export async function identityOf(nodeCount: number): Promise<Identity> {
  const { clusterId, nodes } = await status();
  if (clusterId === undefined || nodes.length !== nodeCount)
    throw new Error(`cluster ${clusterId} has ${nodes.length} nodes instead of ${nodeCount}`);
  return { clusterId, indexes: Object.fromEntries(nodes.map(({ name, index }) => [name, index])) };
}

/** The first reason why the cluster, its storage or SLURM is unhealthy; undefined if all are healthy. */
export async function findProblem(lab: Lab): Promise<string | undefined> {
  const problem = await findClusterProblem(lab);
  if (problem !== undefined) return problem;
  const machines = await lab.machines();
  for (const machine of machines)
    if (!(await hasSharedHome(machine))) return `${machine.name} does not have the shared /home`;
  if (!(await isRedundant())) return "the shared file system does not have three replicas of every file";
  const states = await nodeStates(1);
  if (USABLE_STATES.reduce((sum, state) => sum + (states?.[state] ?? 0), 0) !== machines.length)
    return `not all SLURM nodes accept jobs: ${states ? JSON.stringify(states) : "sinfo failed"}`;
  return undefined;
}

/** Describes each violated invariant. The cluster must be healthy. */
export async function violations(
  lab: Lab,
  before: Identity,
  acknowledged: { readonly writes: readonly string[]; readonly jobs: readonly string[] },
): Promise<readonly string[]> {
  const after = await identityOf(Object.keys(before.indexes).length);
  const names = (await kubectl("get", "configmaps", `--namespace=${NAMESPACE}`, "--output=name"))
    .split("\n")
    .map((line) => line.replace("configmap/", ""));
  const lostWrites = acknowledged.writes.filter((name) => !names.includes(name));
  const missingJobs = await lostJobs(acknowledged.jobs);
  const controllers = (await controllersOf(lab)).map(({ name }) => name);
  return [
    ...(after.clusterId === before.clusterId
      ? []
      : [`the cluster ID changed from ${before.clusterId} to ${after.clusterId}`]),
    ...Object.entries(before.indexes)
      .filter(([name, index]) => after.indexes[name] !== index)
      .map(([name, index]) => `the index of ${name} changed from ${index} to ${after.indexes[name]}`),
    ...(lostWrites.length === 0 ? [] : [`acknowledged writes were lost: ${lostWrites.join(", ")}`]),
    ...(missingJobs.length === 0 ? [] : [`SLURM jobs were lost: ${missingJobs.join(", ")}`]),
    ...(controllers.length === 1 ? [] : [`slurmctld runs on ${controllers.join(", ") || "no machine"}`]),
  ];
}

async function status(): Promise<ClusterStatus> {
  return JSON.parse(await must(["status", "-o", "json"])) as ClusterStatus;
}
