import {
  directoriesOf,
  setCondition,
  STORAGE_RECOVERY_ADVICE,
  storageSizeText,
  type Condition,
  type ObservedCondition,
  type SharedFilesystemSpec,
  type SharedFilesystemStatus,
  type StorageClusterReport,
  type StorageMember,
} from "@cluster-os/api";
import type { StorageNode } from "../placement/node.ts";
import { newestReport, osdOf, type LeaderReport } from "../placement/observations.ts";
import { listNames, type PlacementWait } from "../placement/placement.ts";
import type { PlacementState } from "../placement/state.ts";
import { withDrains } from "./drains.ts";
import { nodeEntries } from "./nodes.ts";
import { planRestarts, type RestartSlot } from "./restarts.ts";
import { examineSpace, withLimits } from "./space.ts";

export interface FilesystemObserved {
  readonly spec: SharedFilesystemSpec;
  readonly generation: number;
  readonly previous: SharedFilesystemStatus | undefined;
  readonly state: PlacementState | undefined;
  readonly wait: PlacementWait | undefined;
  readonly nodes: readonly StorageNode[];
  readonly wallTime: number;
  /** How old a report may be for the conditions. Decisions about data keep to STORAGE_REPORT_MAX_AGE_MS. */
  readonly maxReportAgeMs?: number;
  /** The reason, if an administrator has paused autopilot. */
  readonly pause?: string | undefined;
}

type ConditionState = Pick<ObservedCondition, "status" | "reason" | "message">;

const NO_REPORT: ConditionState = {
  status: "Unknown",
  reason: "NoReport",
  message: "there is no recent report from Ceph",
};

/** The status of the SharedFilesystem, the recent report from Ceph that it is based on, and the daemon that may restart. */
export function planFilesystemStatus(observed: FilesystemObserved): {
  readonly status: SharedFilesystemStatus;
  readonly cluster: StorageClusterReport | undefined;
  readonly slot: RestartSlot | undefined;
} {
  const { spec, state, nodes, previous, generation, wallTime } = observed;
  const report = state && newestReport(state, nodes, wallTime, observed.maxReportAgeMs);
  const isUsable = report?.isRecent && report.cluster.created && !spec.disabled && !observed.wait;
  const cluster = isUsable ? report.cluster : undefined;
  const space = examineSpace(state, nodes, cluster);
  const placement = {
    ...(state
      ? { fsid: state.fsid, nodes: withLimits(withDrains(nodeEntries(state, nodes, cluster), nodes), space) }
      : unadopted(nodes)),
    ...(cluster && { observedAt: cluster.observedAt }),
  };
  const isRunning = state && !spec.disabled && !observed.wait;
  const restarts = isRunning ? planRestarts({ ...observed, state, status: placement }) : undefined;
  const states = {
    Ready: ready(observed, cluster),
    Redundant: state && cluster ? redundant(state, cluster, space.shortage) : NO_REPORT,
    NearFull: cluster ? nearFull(cluster) : NO_REPORT,
    Healthy: cluster ? healthy(cluster) : NO_REPORT,
    DaemonsCurrent: restarts?.condition ?? NO_REPORT,
  };
  const conditions = Object.entries(states).reduce<Condition[]>(
    (all, [type, conditionState]) =>
      setCondition(
        all,
        { type, ...conditionState, observedGeneration: generation },
        new Date(wallTime).toISOString(),
      ),
    previous?.conditions ?? [],
  );
  const isCurrent = state !== undefined && newestReport(state, nodes, wallTime)?.isRecent === true;
  const hasUserFiles = userFiles(observed, cluster !== undefined && isCurrent);
  const diskProblems = nodes
    .filter(({ isUp, storage }) => isUp && !storage?.stale)
    .flatMap(({ name, storage }) => (storage?.diskProblems ?? []).map((one) => ({ node: name, ...one })));
  const status = {
    ...placement,
    ...(diskProblems.length > 0 && { diskProblems }),
    ...sizes(report),
    ...(space.limiting.length > 0 && { limitedBy: space.limiting.map(({ host }) => host) }),
    ...(hasUserFiles !== undefined && { hasUserFiles }),
    conditions,
    observedGeneration: generation,
  };
  return { status, cluster, slot: restarts?.slot };
}

/** Data that the operator has not adopted yet is protected from `leave` and from a merge all the same. */
function unadopted(nodes: readonly StorageNode[]): Pick<SharedFilesystemStatus, "fsid" | "nodes"> {
  const holders = nodes.filter(({ storage }) => storage?.fsid !== undefined).slice(0, 256);
  const fsid = holders[0]?.storage?.fsid;
  if (fsid === undefined) return {};
  const entries = holders.map(({ name, storage }) => {
    return {
      name,
      monitor: storage?.monitor !== undefined,
      stores: true,
      okToStop: false,
      holdsLastCopy: true,
    };
  });
  return { fsid, nodes: entries };
}

function sizes(
  report: LeaderReport | undefined,
): Pick<SharedFilesystemStatus, "capacity" | "used" | "replicas"> {
  if (!report?.cluster.created) return {};
  const { capacityBytes, usedBytes, replicas } = report.cluster;
  return { capacity: storageSizeText(capacityBytes), used: storageSizeText(usedBytes), replicas };
}

/** Undefined where files may have been written since the last report. */
function userFiles(
  { state, nodes, previous, spec }: FilesystemObserved,
  isCurrent: boolean,
): boolean | undefined {
  if (!state) return undefined;
  if (state.founder !== undefined) return false;
  const own = nodes.filter(({ storage }) => storage?.fsid === state.fsid);
  const reported = directoriesOf(own.map(({ storage }) => ({ status: { storage } })))?.hasUserFiles;
  const known = reported ?? (previous?.fsid === state.fsid ? previous.hasUserFiles : undefined);
  return known === true || isCurrent || spec.disabled ? known : undefined;
}

function ready(
  { spec, state, wait, nodes }: FilesystemObserved,
  cluster: StorageClusterReport | undefined,
): ConditionState {
  if (spec.disabled)
    return { status: "False", reason: "Disabled", message: "spec.disabled is set; the data is kept" };
  if (wait) return { status: "False", ...wait };
  if (!state || state.founder !== undefined) {
    const initialNode = nodes.find(({ name }) => name === state?.founder);
    const problem = initialNode?.isUp === false ? "the node is down" : initialNode?.storage?.message;
    const message = `creating the file system on ${state?.founder ?? "a node"}${problem ? `: ${problem}` : ""}`;
    return { status: "False", reason: "Creating", message };
  }
  if (!cluster) return withoutReport(state, nodes);
  const down = downMembers(state, cluster);
  const cause = down.length > 0 ? `; down: ${listNames(down)}` : "";
  if (cluster.available)
    return { status: "True", reason: "Available", message: "the file system is available" };
  const message = ["the file system is not available", ...cluster.messages.slice(0, 5)].join("; ") + cause;
  return { status: "False", reason: "Unavailable", message };
}

/** Only Ceph's leader reports, so a leader that runs without a working ClusterNode hides the whole file system. */
function withoutReport({ monitors }: PlacementState, nodes: readonly StorageNode[]): ConditionState {
  const lost = monitors.filter(
    ({ name }) => !nodes.some((node) => node.name === name && node.isUp && !node.storage?.stale),
  );
  if (lost.length === 0) return NO_REPORT;
  const isStalled = nodes.some(
    ({ isUp, storage }) => isUp && !storage?.stale && storage?.mount.state === "Unavailable",
  );
  if (isStalled && lost.length * 2 >= monitors.length)
    return {
      status: "False",
      reason: "NoQuorum",
      message: `these monitors are down: ${listNames(lost)}; ${STORAGE_RECOVERY_ADVICE}`,
    };
  const message = `${NO_REPORT.message}; these monitors are down or not reporting: ${listNames(lost)}. Bring them back, or shut down any that is running without its ClusterNode`;
  return { ...NO_REPORT, message };
}

function redundant(state: PlacementState, cluster: StorageClusterReport, shortage?: string): ConditionState {
  if (shortage !== undefined) return { status: "False", reason: "NoRoom", message: shortage };
  const { replicas } = cluster;
  if (replicas < 2)
    return {
      status: "False",
      reason: "SingleCopy",
      message: "files exist once; add storage nodes for more copies",
    };
  if (cluster.damaged) return { status: "False", reason: "Damaged", message: "some copies are damaged" };
  if (cluster.redundant && state.monitors.length > 1 && cluster.quorum.length < 2)
    return {
      status: "False",
      reason: "SingleMonitor",
      message: "Ceph's maps are on one node until another monitor has joined",
    };
  if (cluster.redundant) {
    const limit = replicas < 3 ? "; failover needs a third storage node" : "";
    return { status: "True", reason: "Replicated", message: `every file has ${replicas} copies${limit}` };
  }
  const down = downMembers(state, cluster).filter((member) => member.state === "active");
  if (down.length === 0)
    return { status: "False", reason: "Copying", message: "Ceph is copying data between nodes" };
  const message = `copies are missing because these nodes are down: ${listNames(down)}. After spec.replaceAfter, other nodes take over if three can store data`;
  return { status: "False", reason: "NodeDown", message };
}

function downMembers({ members }: PlacementState, cluster: StorageClusterReport): readonly StorageMember[] {
  return members.filter((member) => osdOf(cluster, member)?.up === false);
}

function nearFull({ full, nearFull }: StorageClusterReport): ConditionState {
  const remedy = "delete files, add storage nodes, or run `cluster-os storage add-disk`";
  if (full) return { status: "True", reason: "Full", message: `writes fail for lack of space; ${remedy}` };
  if (nearFull) return { status: "True", reason: "NearFull", message: `space is running out; ${remedy}` };
  return { status: "False", reason: "SpaceAvailable", message: "there is free space" };
}

/** Warnings are usual while a node is off, and the other conditions cover those that need action. */
function healthy({ damaged, health, messages }: StorageClusterReport): ConditionState {
  const message = messages.slice(0, 10).join("; ") || "Ceph reports no problem";
  if (damaged) return { status: "False", reason: "Damaged", message };
  if (health === "HEALTH_ERR") return { status: "False", reason: "Error", message };
  return { status: "True", reason: health === "HEALTH_OK" ? "Healthy" : "Warning", message };
}
