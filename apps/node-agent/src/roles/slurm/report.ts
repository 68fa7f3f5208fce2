import type { SlurmNodeStatus } from "@cluster-os/api";
import type { ReplicationStatus } from "@cluster-os/replication";
import { tokenKeyDigest, type ControllerObserved } from "./controller.ts";
import { loadedMungeKeys, generationsOf, type LoadedKeys } from "./keys.ts";
import type { SlurmObserved } from "./plan.ts";
import type { DesiredSlurm } from "./desired.ts";

type ControllerStatus = NonNullable<SlurmNodeStatus["controller"]>;

/** What the operator needs to know about jobs before it removes a version of a software environment. */
export type JobUsage = Pick<ControllerStatus, "jobIds" | "jobEnvironments">;

/** The state of the cluster's nodes and jobs, queried on the controller. */
export interface ControllerView extends JobUsage {
  readonly jobs: NonNullable<ControllerStatus["jobs"]>;
  readonly nodes: NonNullable<ControllerStatus["nodes"]>;
  readonly drains: NonNullable<ControllerStatus["drains"]>;
}

export interface SlurmReportObserved {
  readonly node: SlurmObserved;
  readonly controller: ControllerObserved;
  readonly desired: DesiredSlurm | undefined;
  /** The messages of the current problems. */
  readonly problems: readonly string[];
  /** This node's state in SLURM; absent if slurmctld did not respond. */
  readonly view?: SlurmNodeStatus["view"];
  readonly controllerView?: ControllerView | undefined;
}

const SLURMD_STATES = {
  active: "Running",
  activating: "Starting",
  deactivating: "Stopped",
  inactive: "Stopped",
  failed: "Failed",
} as const;
const MESSAGE_MAX = 1024;
const MEMBERS_MAX = 9;

/** Computes the SLURM status of this node's ClusterNode. The same observations give the same report. */
export function slurmReport(observed: SlurmReportObserved): SlurmNodeStatus {
  const { node, desired, view, problems } = observed;
  const generations = desired ? generationsOf(loadedKeys(node, desired), desired.keys) : {};
  const message = problems.join("; ").slice(0, MESSAGE_MAX);
  const isController = observed.controller.fencer?.state === "running";
  return {
    ...(Object.keys(generations).length > 0 && { keyGenerations: generations }),
    slurmd: {
      state: SLURMD_STATES[node.units["slurmd.service"]],
      ...(message !== "" && { message }),
    },
    ...(view && { view }),
    ...(isController &&
      observed.controller.configHash !== undefined && { configHash: observed.controller.configHash }),
    ...(desired?.reportsAccounting && {
      accounting: observed.controller.database?.isServing === true ? "Running" : "Stopped",
    }),
    ...rejectionReport(observed),
    ...controllerReport(observed),
  };
}

/** Reports a rejection of the desired configuration, on whichever node it happened. */
function rejectionReport({
  controller,
  desired,
}: SlurmReportObserved): Pick<SlurmNodeStatus, "configRefused"> {
  const refused = controller.configRecord?.refused;
  return refused && refused.hash === desired?.controller?.config.hash ? { configRefused: refused } : {};
}

function loadedKeys({ keyFiles, jwks }: SlurmObserved, { auth }: DesiredSlurm): LoadedKeys {
  return auth === "munge" ? loadedMungeKeys(keyFiles) : (jwks.loaded ?? { others: [] });
}

/** Whether a node-agent that has just started has all inputs again: SLURM's responses, and the local replica's position. */
export function isReportComplete({ node, controller, view, controllerView }: SlurmReportObserved): boolean {
  const { fencer, state } = controller;
  if (node.units["slurmd.service"] === "active" && !view) return false;
  if (state.kind === "closed" && state.hasData) return false;
  if (fencer?.state !== "running") return true;
  return controllerView !== undefined && state.kind === "open" && state.status.acknowledged !== undefined;
}

function controllerReport({ controller, desired, controllerView }: SlurmReportObserved): {
  readonly controller?: ControllerStatus;
} {
  const { fencer, state } = controller;
  const isRunning = fencer !== undefined && fencer.pid > 0;
  const status = state.kind === "open" ? state.status : undefined;
  const known = Math.max(desired?.controller?.lease.epoch ?? 0, status?.report.promised ?? 0);
  const epoch = isRunning ? fencer.epoch : known;
  if (epoch === 0) return {};
  return {
    controller: {
      epoch,
      running: isRunning,
      ...replicaReport(status),
      ...(isRunning && { ...tokenKeyReport(controller, desired), ...controllerView }),
    },
  };
}

/** Reports only the generation, and nothing that is derived from the key. */
function tokenKeyReport(
  controller: ControllerObserved,
  desired: DesiredSlurm | undefined,
): Pick<ControllerStatus, "tokenKeyGeneration"> {
  if (!desired?.controller || controller.tokenKeyDigest !== tokenKeyDigest(desired.controller.tokenKey))
    return {};
  return { tokenKeyGeneration: desired.keys.current.generation };
}

/** The status of the local replica of the controller's state, if it is intact. */
function replicaReport(status: ReplicationStatus | undefined): Partial<ControllerStatus> {
  if (!status) return {};
  const { position, replicas } = status.report;
  // The operator detects a stall by the missing sequence. An older CRD would reject a new field during an upgrade.
  const acknowledged = status.isStalled ? undefined : status.acknowledged;
  return {
    ...(position && { replica: position }),
    ...(replicas && { members: replicas.slice(0, MEMBERS_MAX) }),
    ...(acknowledged && { replicatedSequence: acknowledged.sequence }),
  };
}
