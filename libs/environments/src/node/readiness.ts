import {
  ENVIRONMENTS_READY_CONDITION,
  hasMountedEnvironment,
  type Condition,
  type EnvironmentsDesired,
  type EnvironmentsNodeStatus,
} from "@cluster-os/api";

/** True if the default version of every environment is mounted, except for those that are being deleted. */
export function readyCondition(
  desired: EnvironmentsDesired | undefined,
  report: EnvironmentsNodeStatus,
): Pick<Condition, "type" | "status" | "reason" | "message"> {
  const type = ENVIRONMENTS_READY_CONDITION;
  const missing = (desired?.environments ?? []).flatMap(({ name, default: id, deleting }) =>
    deleting === true || id === undefined || hasMountedEnvironment(report, id)
      ? []
      : [`${name}: ${report.images.find((image) => image.id === id)?.message ?? "not mounted yet"}`],
  );
  return missing.length === 0
    ? { type, status: "True", reason: "Mounted", message: "all current environments are mounted" }
    : { type, status: "False", reason: "NotMounted", message: missing.join("; ").slice(0, 1024) };
}

/** Whether slurmd may start. Waiting jobs can name older versions, so the node must at least have tried to get those too. */
export function mayTakeJobs(
  desired: EnvironmentsDesired | undefined,
  report: EnvironmentsNodeStatus,
): boolean {
  const tried = new Set(report.images.filter(({ state }) => state !== "Fetching").map(({ id }) => id));
  return (
    readyCondition(desired, report).status === "True" &&
    (desired?.images ?? []).every(({ id }) => tried.has(id))
  );
}
