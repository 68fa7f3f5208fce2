import type { Condition, SlurmClusterSpec } from "@cluster-os/api";
import { hasSlurm, type NodeInfo } from "./node-info.ts";

/** Where jobs are recorded, or why they are not. */
export type AccountingMode = "Managed" | "External" | "Disabled" | "NoStorage" | "Upgrading";

type ConditionResult = Pick<Condition, "status" | "reason" | "message">;

/**
 * A controller of release 0.1.0 would wait for a database that it cannot start, so the managed one is introduced only when all ready
 * nodes report accounting. `wasManaged` keeps it on when an older node joins later.
 */
export function accountingMode(
  { database, accounting }: Pick<SlurmClusterSpec, "database" | "accounting">,
  nodeInfos: readonly NodeInfo[],
  wasManaged: boolean,
): AccountingMode {
  if (database !== undefined) return "External";
  if (accounting === "None") return "Disabled";
  if (!nodeInfos.some(({ hasStorage }) => hasStorage === true)) return "NoStorage";
  const ready = nodeInfos.filter((node) => node.isReady && !node.isExcluded && hasSlurm(node));
  const areUpgraded = ready.length > 0 && ready.every(({ slurm }) => slurm?.accounting !== undefined);
  return wasManaged || areUpgraded ? "Managed" : "Upgrading";
}

/** A controller of a release before 0.3.0 rejects a configuration with GPU accounting, so that is off while one could be elected. */
export function canAccountForGpus(nodeInfos: readonly NodeInfo[]): boolean {
  return !nodeInfos.some(
    (node) => node.isReady && !node.isExcluded && hasSlurm(node) && /^0\.[12]\./.test(node.release ?? ""),
  );
}

const QUEUED = "jobs run, and slurmctld queues their records";

/** The condition AccountingReady; undefined if no managed database is expected. `controller` is the node on which slurmctld runs. */
export function evaluateAccounting(
  mode: AccountingMode | undefined,
  controller: NodeInfo | undefined,
): ConditionResult | undefined {
  const failed = (reason: string, message: string): ConditionResult => ({ status: "False", reason, message });
  if (mode === "Upgrading")
    return failed(
      "WaitingForNodes",
      "accounting starts when all ready nodes run this release of cluster-os-slurm",
    );
  if (mode !== "Managed") return undefined;
  if (!controller) return failed("NoController", "the database starts after the controller");
  const { name, hasStorage, slurm } = controller;
  if (slurm?.accounting === "Running")
    return { status: "True", reason: "Running", message: `MariaDB and slurmdbd are running on ${name}` };
  if (hasStorage !== true || slurm?.accounting === undefined)
    return failed(
      "NotInstalled",
      `the controller ${name} cannot run the database: install this release of cluster-os-slurm and cluster-os-storage there; ${QUEUED}`,
    );
  return failed(
    "DatabaseDown",
    `the database is not responding; ${QUEUED}; on ${name}, see journalctl --unit=cluster-os-slurm-database --unit=cluster-os-slurmdbd`,
  );
}
