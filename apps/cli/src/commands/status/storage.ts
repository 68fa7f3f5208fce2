/** The storage section of `cluster-os status`. */
import {
  describeDiskProblem,
  describeUnknown,
  findCondition,
  type SharedFilesystemObject,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { quantity } from "@cluster-os/std";
import { pickBestInformed } from "../../cluster/best-informed.ts";
import type { Host, Observation } from "../../cluster/hosts.ts";
import { readOverview } from "../../cluster/overview.ts";
import {
  currentFilesystem,
  lacksQuorum,
  NO_QUORUM,
  type LocalEvidence,
} from "../../cluster/storage/current.ts";
import { hasStorage, readFilesystem, readReport } from "../../cluster/storage/read.ts";
import { doubtOf } from "./problems.ts";

/** Empty if the package is not installed. */
export async function describeStorage(
  hosts: readonly Host[],
  observations: readonly Observation[],
  evidence: Omit<LocalEvidence, "status">,
): Promise<string> {
  const source = pickBestInformed(hosts, observations);
  if (source === undefined || !(await hasStorage(source))) return "";
  const status = observations.find(({ machine }) => machine === source.name)?.status;
  const [summary, ...mounts] = await Promise.all([
    readFilesystem(source, status?.role).then(
      (filesystem) =>
        summarize(
          currentFilesystem(filesystem, { ...evidence, status }),
          doubtOf(evidence.cluster, "storage"),
        ),
      async () => [`Storage: ${await withoutApi(source, evidence.nowMs)}`],
    ),
    ...hosts.map(async (host) => mountProblem(host.name, await readReport(host))),
  ]);
  return `${[...summary, ...mounts.flat()].join("\n")}\n`;
}

async function withoutApi(host: Host, nowMs: number): Promise<string> {
  const report = await readReport(host);
  const { storage = "" } = (await readOverview(host, nowMs)) ?? {};
  const isUnknown = storage.startsWith("unknown since");
  // A metadata server that survives the quorum keeps responding to the mount's probe.
  if (lacksQuorum(report) || (isUnknown && report?.monitor === "OutOfQuorum"))
    return `not available (${NO_QUORUM})`;
  if (isUnknown) return storage;
  return "its state is unknown, because the Kubernetes API is down or this command is not run as root";
}

function summarize(
  filesystem: SharedFilesystemObject | undefined,
  doubt: string | undefined,
): readonly string[] {
  const { conditions, used, capacity, replicas, nodes = [], diskProblems = [] } = filesystem?.status ?? {};
  const ready = findCondition(conditions, "Ready");
  if (ready === undefined) return ["Storage: not set up yet"];
  if (ready.status === "Unknown") return [`Storage: ${describeUnknown(ready)}`];
  // The figures are from before the outage.
  if (["NoQuorum", "Recovering"].includes(ready.reason)) return [`Storage: not available (${ready.message})`];
  if (doubt !== undefined && ready.reason !== "Disabled") return [`Storage: ${doubt}`];
  const healthy = findCondition(conditions, "Healthy");
  const restarts = findCondition(conditions, "DaemonsCurrent");
  const space = findCondition(conditions, "NearFull");
  const isFull = space?.reason === "Full";
  const isRedundant = findCondition(conditions, "Redundant")?.status === "True";
  const storing = nodes.filter(({ stores }) => stores).length;
  const parts = [
    ready.status === "True" ? "available" : `not available (${ready.message || ready.reason})`,
    ...(capacity === undefined ? [] : [`${used ?? "0"} of ${capacity} used`]),
    ...(space?.status === "True" ? [isFull ? "full" : "nearly full"] : []),
    ...(replicas ? [`${quantity(replicas, "copy", "copies")} on ${quantity(storing, "node")}`] : []),
    ...(replicas ? [isRedundant ? "redundant" : "not redundant"] : []),
  ];
  return [
    `Storage: ${parts.join(", ")}`,
    ...(isFull ? [`  new files get "Permission denied", and ${space.message}`] : []),
    ...(healthy?.status === "False" ? [`  Ceph reports: ${healthy.message}`] : []),
    ...diskProblems.map((one) => `  ${describeDiskProblem(one, one.node)}`),
    ...(conditions ?? []).filter(({ reason }) => reason === "NoRoom").map(({ message }) => `  ${message}`),
    ...(restarts?.status === "False" ? [`  ${restarts.message}`] : []),
    ...nodes.flatMap(({ name, message }) => (message ? [`  ${name}: ${message}`] : [])),
  ];
}

function mountProblem(machine: string, report: StorageNodeStatus | undefined): readonly string[] {
  if (report === undefined) return [];
  const { mount, home } = report;
  if (mount.state !== "Mounted")
    return [`  ${machine}: /home is not mounted: ${mount.message ?? mount.state}`];
  if (home === undefined || home.state === "Shared") return [];
  return [`  ${machine}: /home is not shared yet: ${home.message ?? home.state}`];
}
