import {
  findCondition,
  mountProblems,
  plainLine,
  type ClusterNodeStatus,
  type Problem,
} from "@cluster-os/api";
import type { NodeReport } from "./report.ts";

/** The kinds of problem that keep a node out of Kubernetes. */
export const JOIN_PROBLEMS: readonly string[] = ["cannot-join", "kubernetes-version"];

/** The result of a server's last request to a node. An older node responds without a report. */
export type Poll =
  | { readonly report: NodeReport | undefined; readonly failures: 0 }
  | { readonly report?: undefined; readonly failures: number; readonly error: string };

export interface LiveNode {
  readonly poll: Poll | undefined;
  /** From gossip. */
  readonly kubernetes: string | undefined;
  /** Of its ClusterNode. Undefined if that is not known to be current. */
  readonly status: ClusterNodeStatus | undefined;
}

/** Lists the problems of a node that gossip reports as alive: its own, the first reason why it cannot run work, and its shares'. */
export function nodeProblems(node: LiveNode): readonly Problem[] {
  const own = node.poll?.report?.problems ?? [];
  const obstacle = own.some(({ kind }) => JOIN_PROBLEMS.includes(kind)) ? undefined : findObstacle(node);
  const isReady = findCondition(node.status?.conditions, "Ready")?.status === "True";
  const shares = mountProblems(isReady ? node.status?.mounts : []).map((message) => ({
    kind: "mount-unavailable",
    message,
  }));
  return [...own, ...(obstacle ? [obstacle] : []), ...shares].map(({ kind, message }) => ({
    kind: plainLine(kind, 64),
    message: plainLine(message),
  }));
}

function findObstacle({ poll, kubernetes, status }: LiveNode): Problem | undefined {
  if (poll && "error" in poll && poll.failures > 1)
    return {
      kind: "node-unresponsive",
      message: `bootstrap does not respond through the mesh: ${poll.error}`,
    };
  if (kubernetes !== "ready")
    return { kind: "node-not-ready", message: `Kubernetes is not ready (${kubernetes ?? "unknown"})` };
  if (!status) return undefined;
  const [ready, storage, slurm] = ["Ready", "StorageMounted", "SlurmRegistered"].map((type) =>
    findCondition(status.conditions, type),
  );
  if (ready?.status !== "True")
    return { kind: "node-not-ready", message: `not ready: ${ready?.message ?? "it has not reported yet"}` };
  if (storage?.status === "False" && storage.reason !== "Starting")
    return { kind: "home-unavailable", message: `/home does not work: ${storage.message}` };
  if (slurm && slurm.status !== "True")
    return { kind: "slurm-node-down", message: `jobs cannot run: ${slurm.message}` };
  const { frontDoor, message = frontDoor } = status.jupyter ?? {};
  if (frontDoor === "Failed" || frontDoor === "PortInUse")
    return { kind: "front-door-problem", message: `JupyterHub's page is not served: ${message}` };
  const fault = status.ingress?.message;
  return fault === undefined
    ? undefined
    : { kind: "front-door-problem", message: `Ingresses are not served: ${fault}` };
}
