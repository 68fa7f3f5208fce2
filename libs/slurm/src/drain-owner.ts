import { SLURM_REASON_OWNER } from "@cluster-os/api";
import type { NodeView } from "./command-output.ts";

/** The reasons with which SLURM 24.11 drains a node after a failure. slurmd sets some as root, so the user does not identify them. */
const FAILURES = [
  /^(SlurmdSpoolDir is full|batch job complete failure|Job env setup error|Duplicate jobid)$/,
  /^Kill task failed( \(JobId=.*\))?$/,
  /^Low (RealMemory|CPUs|TmpDisk|socket\*core\*thread count)($| \(reported|, )/,
  /^gres\/\S+ count (too low|reported lower than configured) \(/,
];
const SCRIPT_FAILURE = /^(Prolog|Epilog) error$/;

/** Who took a node out of service. "site" is an administrator, or a Prolog or Epilog of theirs. */
export type DrainOwner = "cluster-os" | "slurm" | "site";

/** Undefined for a node that is in service, or only down because it does not respond. */
export function drainOwner(
  { states, reason, reasonBy }: NodeView,
  hasSiteScripts: boolean,
): DrainOwner | undefined {
  const isOwn = reason.startsWith(SLURM_REASON_OWNER);
  if (!states.includes("DRAIN")) {
    const isByAdministrator =
      reason !== "" && !isOwn && (reasonBy !== "slurm" || reason !== firstReason(reason));
    const isDown = states.includes("DOWN") && isByAdministrator && firstReason(reason) !== "Not responding";
    return isDown || states.includes("FAIL") ? "site" : undefined;
  }
  if (isOwn) return "cluster-os";
  return isFailureReason(reason) && !(hasSiteScripts && isScriptFailure(reason)) ? "slurm" : "site";
}

/** Whether SLURM wrote this drain reason. */
export function isFailureReason(reason: string): boolean {
  const cause = firstReason(reason.replace(/^Not responding : /, ""));
  return [...FAILURES, SCRIPT_FAILURE].some((pattern) => pattern.test(cause));
}

export function isScriptFailure(reason: string): boolean {
  return SCRIPT_FAILURE.test(firstReason(reason));
}

/** slurmctld appends later reasons to the first. */
function firstReason(reason: string): string {
  return reason.split(" : ")[0] ?? "";
}
