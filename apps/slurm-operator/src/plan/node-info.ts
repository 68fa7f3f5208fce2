import {
  findCondition,
  KUBERNETES_NODE_REASONS,
  wantsRole,
  type ClusterNodeObject,
  type SlurmNodeStatus,
} from "@cluster-os/api";

/** The operator's view of a node that may participate in SLURM. */
export interface NodeInfo {
  readonly name: string;
  readonly address: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  /** The ClusterNode is Ready, or would be but for its Kubernetes Node, which SLURM does not need. */
  readonly isReady: boolean;
  /** When the Ready condition last changed, in wall-clock milliseconds, or 0 if there is no such condition. */
  readonly since: number;
  /** An administrator or Kubernetes has marked it unschedulable. */
  readonly isCordoned: boolean;
  /** Its node-agent has stopped renewing its Lease. */
  readonly isUnresponsive?: boolean;
  /** It has left the cluster or is being removed, so it is not expected to return. */
  readonly isGone: boolean;
  /** It lacks the SlurmCluster's `nodeLabels`. A state replica on it still counts. */
  readonly isExcluded: boolean;
  /** Its `spec.roles` leaves out slurm-worker. */
  readonly excludesWorkerRole?: boolean;
  /** Its `spec.roles` leaves out slurm-controller. */
  readonly excludesControllerRole?: boolean;
  /** What prevents it from using /home, if anything. */
  readonly storageProblem?: "MountFailed" | "Unavailable" | "Copying" | undefined;
  /** Whether it has shared storage installed and enabled. */
  readonly hasStorage?: boolean;
  /** It is new or has returned, and has not tried to apply `spec.hosts` yet. */
  readonly isCatchingUp?: boolean;
  /** Which software environment it lacks, as a drain reason. */
  readonly environmentProblem?: string | undefined;
  /** Its version of Cluster-OS. */
  readonly release?: string | undefined;
  /** Its reported SLURM status. */
  readonly slurm: SlurmNodeStatus | undefined;
}

export function nodeInfoOf(
  node: ClusterNodeObject,
  isCordoned: boolean,
  nodeLabels?: NodeInfo["labels"],
): NodeInfo {
  const { metadata, spec, status } = node;
  const labels = spec?.labels ?? {};
  const ready = findCondition(status?.conditions, "Ready");
  const lacksOnlyPods = Object.values(KUBERNETES_NODE_REASONS).some((reason) => reason === ready?.reason);
  const isLeaving = metadata.deletionTimestamp !== undefined || spec?.admission === "Revoked";
  return {
    name: metadata.name,
    address: status?.addresses?.find(({ type }) => type === "Mesh")?.address,
    labels,
    isReady: (ready?.status === "True" || lacksOnlyPods) && !isLeaving,
    since: ready ? Date.parse(ready.lastTransitionTime) : 0,
    isCordoned: isCordoned || spec?.unschedulable === true,
    isUnresponsive: ready?.reason === "HeartbeatExpired",
    isGone: isLeaving || ready?.reason === "Left",
    isExcluded: !hasLabels({ labels }, nodeLabels),
    excludesWorkerRole: !wantsRole(node, "slurm-worker"),
    excludesControllerRole: !wantsRole(node, "slurm-controller"),
    ...storageOf(node),
    ...(findCondition(status?.conditions, "HostConfigured")?.reason === "CatchingUp" && {
      isCatchingUp: true,
    }),
    release: status?.versions?.clusterOs,
    slurm: status?.slurm,
  };
}

function storageOf({ status }: ClusterNodeObject): Pick<NodeInfo, "hasStorage" | "storageProblem"> {
  const mounted = findCondition(status?.conditions, "StorageMounted");
  const reason = mounted?.status === "False" ? mounted.reason : undefined;
  const hasStorage = mounted !== undefined;
  if (reason === "MountFailed" || reason === "Unavailable") return { hasStorage, storageProblem: reason };
  return { hasStorage, storageProblem: status?.storage?.home?.state === "Copying" ? "Copying" : undefined };
}

/**
 * Returns the nodes that participate in SLURM. The controller's node does so regardless of its labels until it has handed over.
 */
export function participatingNodes(
  nodeInfos: readonly NodeInfo[],
  holder: string | undefined,
): readonly NodeInfo[] {
  return nodeInfos.filter(({ name, isExcluded }) => !isExcluded || name === holder);
}

/** Returns whether a node has cluster-os-slurm. Nominating a node without it would cause endless elections. */
export function hasSlurm({ slurm }: NodeInfo): boolean {
  return slurm !== undefined;
}

export function hasLabels(
  { labels }: Pick<NodeInfo, "labels">,
  wanted: Readonly<Record<string, string>> = {},
): boolean {
  return Object.entries(wanted).every(([name, value]) => labels[name] === value);
}
