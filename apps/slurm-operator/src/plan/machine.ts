import {
  findCondition,
  KUBERNETES_NODE_REASONS,
  wantsRole,
  type ClusterNodeObject,
  type SlurmNodeStatus,
} from "@cluster-os/api";

/** One machine that may take part, as the API shows it. */
export interface Machine {
  readonly name: string;
  readonly address: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  /** The ClusterNode is Ready, or would be but for its Kubernetes Node, which SLURM does not need. */
  readonly isReady: boolean;
  /** Since when that is so or not so, in milliseconds of the wall clock; 0 where nobody said. */
  readonly since: number;
  /** A person, or Kubernetes, wants no new work on it. */
  readonly isCordoned: boolean;
  /** Its node-agent has stopped renewing its Lease. */
  readonly isSilent?: boolean;
  /** It said goodbye, or is being removed: nobody waits for its return. */
  readonly isGone: boolean;
  /** It lacks the SlurmCluster's `nodeLabels`. A copy of the state that it has answers all the same. */
  readonly isExcluded: boolean;
  /** Its `spec.roles` leaves out slurm-worker. */
  readonly refusesJobs?: boolean;
  /** Its `spec.roles` leaves out slurm-controller. */
  readonly refusesController?: boolean;
  /** What keeps it from using /home, if anything. */
  readonly storageProblem?: "MountFailed" | "Unavailable" | "Copying" | undefined;
  /** Whether it has shared storage installed and enabled. */
  readonly hasStorage?: boolean;
  /** Which software environment it lacks, as a drain reason. */
  readonly environmentProblem?: string | undefined;
  /** What it reports of SLURM. */
  readonly slurm: SlurmNodeStatus | undefined;
}

export function machineOf(
  node: ClusterNodeObject,
  isCordoned: boolean,
  nodeLabels?: Machine["labels"],
): Machine {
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
    isSilent: ready?.reason === "HeartbeatExpired",
    isGone: isLeaving || ready?.reason === "Left",
    isExcluded: !hasLabels({ labels }, nodeLabels),
    refusesJobs: !wantsRole(node, "slurm-worker"),
    refusesController: !wantsRole(node, "slurm-controller"),
    ...storageOf(node),
    slurm: status?.slurm,
  };
}

function storageOf({ status }: ClusterNodeObject): Pick<Machine, "hasStorage" | "storageProblem"> {
  const mounted = findCondition(status?.conditions, "StorageMounted");
  const reason = mounted?.status === "False" ? mounted.reason : undefined;
  const hasStorage = mounted !== undefined;
  if (reason === "MountFailed" || reason === "Unavailable") return { hasStorage, storageProblem: reason };
  return { hasStorage, storageProblem: status?.storage?.home?.state === "Copying" ? "Copying" : undefined };
}

/** Those that take part in SLURM. The controller's machine does until it has handed over, whatever its labels are. */
export function takingPart(machines: readonly Machine[], holder: string | undefined): readonly Machine[] {
  return machines.filter(({ name, isExcluded }) => !isExcluded || name === holder);
}

/** Machines without the package tell nothing of SLURM: whoever named one of them would name another one soon, for ever. */
export function hasSlurm({ slurm }: Machine): boolean {
  return slurm !== undefined;
}

export function hasLabels(
  { labels }: Pick<Machine, "labels">,
  wanted: Readonly<Record<string, string>> = {},
): boolean {
  return Object.entries(wanted).every(([name, value]) => labels[name] === value);
}
