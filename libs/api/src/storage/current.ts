import type { Condition } from "../resources/condition.ts";
import { STORAGE_REPORT_MAX_AGE_MS } from "./safety-checks.ts";
import type { SharedFilesystemStatus } from "./shared-filesystem.ts";

export const STORAGE_RECOVERY_ADVICE =
  "if they are permanently lost, run `cluster-os recover --storage` on a surviving storage node";

/** What a reader of the status knows without the operator. */
export interface StorageEvidence {
  /** The nodes that gossip reports as failed. */
  readonly failed: readonly string[];
  readonly nowMs: number;
  readonly timeoutScale: number;
}

/** Corrects a status that the operator has not updated yet, or cannot update. */
export function currentStorageStatus(
  status: SharedFilesystemStatus,
  evidence: StorageEvidence,
): SharedFilesystemStatus {
  const conditions = (status.conditions ?? []).map((condition) => ({
    ...condition,
    ...correction(condition, status, evidence),
  }));
  const isCurrent = conditions.every(({ type, status }) => type !== "Ready" || status !== "Unknown");
  const diskProblems = status.diskProblems?.filter(
    ({ node }) => isCurrent && !evidence.failed.includes(node),
  );
  return { ...status, conditions, ...(diskProblems && { diskProblems }) };
}

function correction(
  { type, status, reason }: Condition,
  { nodes = [], observedAt }: SharedFilesystemStatus,
  { failed, nowMs, timeoutScale }: StorageEvidence,
): Partial<Condition> {
  if (["Disabled", "Creating", "Recovering"].includes(reason)) return {};
  const down = (some: typeof nodes): string[] =>
    some.map(({ name }) => name).filter((name) => failed.includes(name));
  const monitors = nodes.filter(({ monitor }) => monitor);
  if (type === "Ready" && monitors.length > 0 && down(monitors).length * 2 >= monitors.length) {
    const message = `these monitors are down: ${down(monitors).join(", ")}; ${STORAGE_RECOVERY_ADVICE}`;
    return { status: "False", reason: "NoQuorum", message };
  }
  const storing = down(nodes.filter(({ stores }) => stores));
  if (type === "Redundant" && status !== "False" && storing.length > 0)
    return { status: "False", reason: "NodeDown", message: `these nodes are down: ${storing.join(", ")}` };
  if (observedAt === undefined || status === "Unknown") return {};
  if (Math.abs(nowMs - Date.parse(observedAt)) <= STORAGE_REPORT_MAX_AGE_MS * timeoutScale) return {};
  return {
    status: "Unknown",
    reason: "NoReport",
    message: "there is no recent report from Ceph",
    lastTransitionTime: observedAt,
  };
}
