import {
  describeDiskProblem,
  describeUnknown,
  findCondition,
  type DiskProblem,
  type SharedFilesystemObject,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { currentFilesystem } from "../../cluster/storage/current.ts";
import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

export function checkStorage({ storage, status, cluster, nowMs }: HostFacts): readonly Finding[] {
  if (storage === undefined || storage.filesystem?.spec?.disabled === true) return [];
  const { report, filesystem } = storage;
  const ofFilesystem = filesystem
    ? checkFilesystem(currentFilesystem(filesystem, { status, cluster, nowMs }))
    : [...checkQuorum(report), ...(report?.diskProblems ?? []).map((one) => diskFinding(one, "this node"))];
  const isDownKnown = ofFilesystem.some(({ kind }) => kind === "storage-unavailable");
  const ofNode = report === undefined ? [] : checkNode(report);
  return [...ofFilesystem, ...ofNode.filter(({ kind }) => !isDownKnown || kind !== "storage-unavailable")];
}

function checkFilesystem(filesystem: SharedFilesystemObject | undefined): readonly Finding[] {
  const { conditions, used, capacity, nodes = [], diskProblems = [] } = filesystem?.status ?? {};
  const ready = findCondition(conditions, "Ready");
  const redundant = findCondition(conditions, "Redundant");
  const findings = diskProblems.map((one) => diskFinding(one, one.node));
  const healthy = findCondition(conditions, "Healthy");
  if (healthy?.status === "False")
    findings.push(finding("storage-unhealthy", `Ceph reports: ${healthy.message}`));
  const restarts = findCondition(conditions, "DaemonsCurrent");
  if (restarts?.reason === "Stuck") findings.push(finding("storage-problem", restarts.message));
  if (ready?.status === "Unknown")
    findings.push(
      finding("storage-unavailable", `the state of the shared file system is ${describeUnknown(ready)}`),
    );
  if (ready?.status === "False")
    findings.push(finding("storage-unavailable", `the shared file system is not ready: ${ready.message}`));
  if (findCondition(conditions, "NearFull")?.status === "True")
    findings.push(finding("storage-near-full", `the shared file system has ${used} of ${capacity} in use`));
  // A single node cannot have a second replica, and is not faulty for that.
  const canBeRedundant = nodes.filter(({ stores }) => stores).length > 1;
  if (ready?.status === "True" && redundant?.status === "False" && canBeRedundant)
    findings.push(finding("storage-degraded", `shared files lack copies: ${redundant.message}`));
  return findings;
}

function diskFinding(problem: DiskProblem, node: string): Finding {
  return finding("storage-disk", describeDiskProblem(problem, node));
}

/** Without the API, only the monitor may show an outage: the mount can keep responding to its probe after the quorum is lost. */
function checkQuorum(report: StorageNodeStatus | undefined): readonly Finding[] {
  if (report?.monitor !== "OutOfQuorum") return [];
  return [finding("storage-unavailable", "this node's Ceph monitor has no quorum")];
}

function checkNode({ mount, home, message }: StorageNodeStatus): readonly Finding[] {
  const cause = mount.message ?? "no cause was reported";
  const findings: Finding[] = [];
  if (mount.state === "MountFailed")
    findings.push(finding("storage-mount-failed", `cannot mount the shared file system: ${cause}`));
  if (mount.state === "Unavailable")
    findings.push(finding("storage-unavailable", `the shared file system does not respond: ${cause}`));
  if (mount.state === "Mounted" && home?.state === "Unmounted")
    findings.push(finding("storage-mount-failed", `cannot mount /home: ${home.message ?? cause}`));
  if (home?.state === "Waiting")
    findings.push(finding("home-not-shared", `/home is still local: ${home.message ?? cause}`));
  if (message !== undefined) findings.push(finding("storage-problem", message));
  return findings;
}
