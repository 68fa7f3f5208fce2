/** Decides whether etcd, SLURM and the hub can do without a node. */
import {
  avoidsControlPlane,
  findCondition,
  RETIRING_LABEL,
  type ClusterNodeObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { podsOf, type Pod } from "./work.ts";

type Nodes = readonly ClusterNodeObject[];

function isDrained({ metadata }: ClusterNodeObject): boolean {
  return metadata.labels?.[RETIRING_LABEL] !== undefined;
}

function isReady({ status }: ClusterNodeObject): boolean {
  return findCondition(status?.conditions, "Ready")?.status === "True";
}

/** Whether a worker might replace a server. Only autopilot knows for certain. */
export function hasSpareWorker(voters: readonly string[], nodes: Nodes): boolean {
  return nodes.some(
    (one) =>
      !voters.includes(one.metadata.name) && isReady(one) && !isDrained(one) && !avoidsControlPlane(one),
  );
}

/** Another voter that is drained, and may therefore be off at any moment. */
export function otherDrainedVoter(node: string, voters: readonly string[], nodes: Nodes): string | undefined {
  const drained = nodes.filter(isDrained).map(({ metadata }) => metadata.name);
  return voters.find((name) => name !== node && drained.includes(name));
}

export interface ServiceDecision {
  /** What the node must still wait for. */
  readonly wait?: string;
  /** What stops while the node is off, however long it waits. */
  readonly outage?: string;
}

/** The accounting database runs beside slurmctld, which needs a majority of the replicas of its state. */
export function planSlurm(
  node: string,
  slurm: SlurmClusterObject | undefined,
  nodes: Nodes,
  anyway: boolean = false,
): ServiceDecision {
  const { activeController, replicas = [] } = slurm?.status ?? {};
  if (!replicas.some((replica) => replica.node === node) && activeController?.node !== node) return {};
  const others = nodes.filter(
    ({ metadata: { name } }) => name !== node && replicas.some((one) => one.node === name),
  );
  const successors = others.filter(({ spec }) => spec?.unschedulable !== true);
  if (replicas.length < 3 || (activeController?.node === node && successors.length === 0))
    return { outage: "SLURM's controller cannot do without it, so no job starts until it is back" };
  if (others.filter((one) => isReady(one) && !isDrained(one)).length * 2 <= replicas.length)
    return {
      [anyway ? "outage" : "wait"]:
        "slurmctld needs this node's replica of its state, because another replica is down or drained",
    };
  if ((activeController?.node ?? node) === node) return { wait: "slurmctld is moving to another node" };
  const own = nodes.find(({ metadata }) => metadata.name === node);
  const hasDatabase = own !== undefined && isReady(own) && own.status?.slurm?.accounting === "Running";
  return hasDatabase ? { wait: "the accounting database is moving to another node" } : {};
}

/** The components of JupyterHub that have a ready pod on a node that `isCounted` accepts. */
export function readyHubComponents(
  pods: readonly Pod[],
  isCounted: (node: string | undefined) => boolean,
): readonly string[] {
  return ["hub", "proxy"].filter((component) =>
    podsOf(pods, component).some(
      ({ spec, status }) =>
        isCounted(spec?.nodeName) &&
        status?.conditions?.some((one) => one.type === "Ready" && one.status === "True"),
    ),
  );
}
