/** Reads what a pod requests, as the scheduler counts it. */
import { LOAN_GATE, NAMESPACE, parseQuantity, PLACEHOLDER_PRIORITY_CLASS } from "@cluster-os/api";
import { keyOf, RESOURCES, type KubeObject, type Resource } from "@cluster-os/kube";
import type { PoolPod } from "@cluster-os/slurm";
import type { Constraints } from "./constraints.ts";

type Quantities = Readonly<Record<string, string>>;

interface Container {
  readonly name: string;
  readonly restartPolicy?: string;
  readonly resources?: { readonly requests?: Quantities };
  readonly securityContext?: { readonly runAsUser?: number };
}

/** What the pool needs of a pod. The informer stores this instead of the spec and the status. */
export interface PodSummary {
  readonly node: string | undefined;
  readonly requests: Readonly<Record<string, number>>;
  readonly runAsUser: number | undefined;
  readonly isSystem: boolean;
  readonly isNotebook: boolean;
  readonly group: string | undefined;
  /** Only the pool's scheduling gate holds it. */
  readonly isGated: boolean;
  /** Present while the pod lacks CPUs or memory, and from its gate to the scheduler's first attempt. */
  readonly constraints: Constraints | undefined;
}

export interface Pod extends KubeObject {
  readonly spec?: Constraints &
    Pick<Container, "resources" | "securityContext"> & {
      readonly nodeName?: string;
      readonly priorityClassName?: string;
      readonly schedulingGates?: readonly { readonly name: string }[];
      readonly overhead?: Quantities;
      readonly containers?: readonly Container[];
      readonly initContainers?: readonly Container[];
    };
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly { type: string; reason?: string; message?: string }[];
    readonly containerStatuses?: readonly Container[];
  };
  /** Absent for a placeholder, and for a pod that has exited. */
  readonly summary?: PodSummary;
}

export const PODS: Resource<Pod> = RESOURCES.pod;

export function isPlaceholder({ metadata, spec }: Pod): boolean {
  return metadata.namespace === NAMESPACE && spec?.priorityClassName === PLACEHOLDER_PRIORITY_CLASS;
}

export function trimPod(pod: Pod): Pod {
  if (isPlaceholder(pod)) return pod;
  const { apiVersion, kind, spec = {}, status } = pod;
  const { labels, annotations: _, ownerReferences, ...metadata } = pod.metadata;
  if (status?.phase === "Succeeded" || status?.phase === "Failed") return { apiVersion, kind, metadata };
  const { nodeName, nodeSelector, affinity, tolerations, schedulingGates = [] } = spec;
  const scheduled = status?.conditions?.find(({ type }) => type === "PodScheduled");
  const isGated = schedulingGates.length === 1 && schedulingGates[0]?.name === LOAN_GATE;
  const isReleased = schedulingGates.length === 0 && scheduled?.reason === "SchedulingGated";
  const isWaiting =
    (nodeName ?? metadata.deletionTimestamp) === undefined &&
    (isGated || isReleased || /Insufficient (cpu|memory)\b/.test(scheduled?.message ?? ""));
  const summary: PodSummary = {
    node: nodeName,
    requests: requestsOf(pod),
    runAsUser: spec.containers?.[0]?.securityContext?.runAsUser ?? spec.securityContext?.runAsUser,
    isSystem: spec.priorityClassName?.startsWith("system-") === true,
    isNotebook: labels?.["component"] === "singleuser-server",
    group: ownerReferences?.find(({ controller }) => controller)?.uid,
    isGated,
    constraints: isWaiting ? { nodeSelector, affinity, tolerations } : undefined,
  };
  return { apiVersion, kind, metadata, summary };
}

function requestsOf(pod: Pod): PodSummary["requests"] {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const names = [...containers, ...initContainers].flatMap(({ resources }) =>
    Object.keys(resources?.requests ?? {}),
  );
  return Object.fromEntries(["cpu", "memory", ...names].map((name) => [name, requestOf(pod, name)]));
}

/** Sidecars run beside everything that starts after them. During a resize, the larger size counts, unless it can never be applied. */
function requestOf({ spec = {}, status }: Pod, resource: string): number {
  const read = (one: Pick<Container, "resources"> | undefined): number | undefined =>
    parseQuantity(one?.resources?.requests?.[resource]);
  const isInfeasible = status?.conditions?.some(({ reason }) => reason === "Infeasible") === true;
  let running = 0;
  let peak = 0;
  for (const container of spec.initContainers ?? []) {
    peak = Math.max(peak, running + (read(container) ?? 0));
    if (container.restartPolicy === "Always") running += read(container) ?? 0;
  }
  for (const container of spec.containers ?? []) {
    const applied = read(status?.containerStatuses?.find(({ name }) => name === container.name)) ?? 0;
    running += isInfeasible ? applied : Math.max(applied, read(container) ?? 0);
  }
  return (read(spec) ?? Math.max(running, peak)) + (parseQuantity(spec.overhead?.[resource]) ?? 0);
}

/** A pod belongs to the ClusterUser whose UID it runs as. Admission policies enforce that UID in users' pods and notebooks. */
export function poolPodOf({ metadata }: Pod, summary: PodSummary, users: ReadonlySet<number>): PoolPod {
  const { requests, runAsUser, isSystem, isNotebook, group } = summary;
  return {
    uid: metadata.uid ?? "",
    comment: `${isNotebook ? "notebook" : "pod"} ${keyOf(metadata)}`,
    ...(runAsUser !== undefined && users.has(runAsUser) && { owner: runAsUser }),
    milliCpus: Math.round((requests["cpu"] ?? 0) * 1000),
    memoryMib: (requests["memory"] ?? 0) / 2 ** 20,
    isSystem,
    group,
  };
}
