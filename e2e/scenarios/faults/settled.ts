import { findCondition, type ClusterNodeObject } from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { differences, differencesOfNodes } from "../../support/differences.ts";
import { objectFingerprints } from "../../support/fingerprints.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { unavailableWorkloads } from "../../support/workloads.ts";

/** The time for the reconcile passes that a restart or an event triggers. Periodic passes are rarer. */
export const SETTLE_MS = 12_000;

/**
 * Waits until the cluster is healthy and stable. All conditions must be True, including the clock's, which takes chrony a minute
 * after a start. SLURM's controller and replicas must share one epoch, and every node must know them. Neither that nor any other
 * object may change during {@link SETTLE_MS}.
 */
export async function waitUntilSettled(): Promise<void> {
  let problems: readonly string[] = ["no check has run yet"];
  await timed(
    "the cluster is healthy and stable",
    async () => {
      const before = await clusterNodes();
      problems = [...problemsOf(before), ...(await unavailableWorkloads())];
      if (problems.length > 0) return false;
      const objects = await objectFingerprints();
      await delay(SETTLE_MS);
      const after = await clusterNodes();
      problems = [
        ...problemsOf(after),
        ...differencesOfNodes(before, after),
        ...differences(objects, await objectFingerprints()),
      ];
      return problems.length === 0;
    },
    4 * MINUTE_MS,
  ).catch((cause: unknown) => {
    throw new Error(`the cluster did not settle: ${problems.join("; ")}`, { cause });
  });
}

/** Lists the problems that the ClusterNodes report. */
function problemsOf(nodes: readonly ClusterNodeObject[]): readonly string[] {
  const conditions = nodes.flatMap(({ metadata, status }) =>
    status?.conditions === undefined
      ? [`${metadata.name} has no conditions`]
      : status.conditions
          .filter(({ status: is }) => is !== "True")
          .map(({ type, reason, message }) => `${metadata.name} ${type}: ${reason}, ${message}`),
  );
  return [
    ...conditions,
    ...(nodes.filter(usesOwnClock).length > 1 ? ["several servers use their own clocks"] : []),
    ...nodes.flatMap(slurmProblemsOf),
    ...(isOfOneEpoch(nodes) ? [] : ["not all SLURM replicas have the controller's epoch"]),
  ];
}

function usesOwnClock({ status }: ClusterNodeObject): boolean {
  return findCondition(status?.conditions, "ClockSynchronized")?.reason === "ReferenceClock";
}

/** The conditions are not enough: a node that was cut off keeps them until it learns that the controller has moved. */
function slurmProblemsOf({ metadata: { name }, status }: ClusterNodeObject): readonly string[] {
  const { slurmd, view, controller } = status?.slurm ?? {};
  const down = controller?.nodes?.down ?? 0;
  return [
    ...(slurmd?.message === undefined ? [] : [`${name}: ${slurmd.message}`]),
    ...(view ? [] : [`${name} has no status from SLURM`]),
    ...(down === 0 ? [] : [`SLURM's controller on ${name} counts ${down} nodes as down`]),
  ];
}

/** Whether SLURM's controller runs, and all its replicas have its epoch. */
function isOfOneEpoch(nodes: readonly ClusterNodeObject[]): boolean {
  const epochs = nodes.flatMap(({ status }) => status?.slurm?.controller?.epoch ?? []);
  const controllers = new Map(
    nodes.map(({ metadata, status }) => [metadata.name, status?.slurm?.controller]),
  );
  const newest = Math.max(...epochs);
  return [...controllers.values()].some(
    (controller) =>
      controller?.running === true &&
      controller.epoch === newest &&
      controller.members?.every((member) => controllers.get(member)?.replica?.epoch === newest) === true,
  );
}
