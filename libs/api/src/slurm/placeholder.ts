/** The placeholder pod, which requests SLURM's and the host's part of a node so that the scheduler does not give it to pods (ADR 63). */
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import { parseQuantity } from "../objects/quantity.ts";

export const PLACEHOLDER_PREFIX = "slurm-share-";
export const PLACEHOLDER_PRIORITY_CLASS = "cluster-os-placeholder";
/** Our drains skip pods with this label: a dead node would never confirm the eviction. */
export const PLACEHOLDER_LABEL = "cluster-os.dev/placeholder";
/** The sandbox image, which every node has. */
export const PLACEHOLDER_IMAGE = "registry.local/pause:3.10.1";
/** It is on the pod, so that one resourceVersion guards both the loans and the size. */
export const LEDGER_ANNOTATION = "cluster-os.dev/loans";

export interface PodSize {
  readonly milliCpus: number;
  readonly memoryMib: number;
}

const Loan = z.object({
  /** Never reused, so that an old report cannot grant a new loan. */
  id: z.string().max(64),
  podUid: z.string(),
  /** Names the pod in the job's comment. */
  comment: z.string(),
  /** The UID of the user whom the loan counts against. */
  owner: z.int().min(1).optional(),
  milliCpus: z.int().min(0),
  memoryMib: z.int().min(1),
  /** The CPUs that the job holds. With 0, it is suspended and holds only memory. */
  cpus: z.int().min(0),
  /** Whether the pod is on the node. */
  isPlaced: z.boolean(),
});
export type Loan = z.infer<typeof Loan>;

const Ledger = z.object({
  /** The placeholder's memory while nothing is lent. */
  fullMib: z.int().min(0),
  loans: z.array(Loan).readonly(),
});
/** The loans that slurm-operator requests from a node. */
export type Ledger = z.infer<typeof Ledger>;

export interface Placeholder {
  readonly version: string;
  readonly ledger: Ledger;
  readonly size: PodSize;
  /** The memory that both the scheduler and the kubelet withhold from other pods. */
  readonly withheldMib: number;
  /** Whether the kubelet has applied `size`. */
  readonly isSettled: boolean;
}

export function placeholderName(node: string): string {
  return `${PLACEHOLDER_PREFIX}${node}`;
}

export function podSizeOf(resources: Readonly<Record<string, string>> = {}): PodSize {
  return {
    milliCpus: Math.round((parseQuantity(resources["cpu"]) ?? 0) * 1000),
    memoryMib: (parseQuantity(resources["memory"]) ?? 0) / 2 ** 20,
  };
}

export function requestsOfSize({ milliCpus, memoryMib }: PodSize): Readonly<Record<string, string>> {
  return { cpu: `${milliCpus}m`, memory: `${memoryMib}Mi` };
}

export function placeholderObject(node: { name: string; uid: string }, size: PodSize, ledger: Ledger) {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: placeholderName(node.name),
      namespace: NAMESPACE,
      labels: { ...MANAGED_BY, [PLACEHOLDER_LABEL]: "true" },
      annotations: { [LEDGER_ANNOTATION]: JSON.stringify(ledger) },
      // `kubectl drain` stops at a pod without a controller.
      ownerReferences: [{ apiVersion: "v1", kind: "Node", ...node, controller: true }],
    },
    spec: {
      nodeName: node.name,
      priorityClassName: PLACEHOLDER_PRIORITY_CLASS,
      tolerations: [{ operator: "Exists" }],
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: { runAsUser: 65_535, runAsGroup: 65_535 },
      containers: [
        { name: "pause", image: PLACEHOLDER_IMAGE, resources: { requests: requestsOfSize(size) } },
      ],
    },
  };
}

const Container = z.object({
  resources: z.object({ requests: z.record(z.string(), z.string()).optional() }).optional(),
});
const LivePod = z.object({
  metadata: z.object({
    resourceVersion: z.string(),
    generation: z.int().optional(),
    deletionTimestamp: z.never().optional(),
    annotations: z.object({ [LEDGER_ANNOTATION]: z.string() }),
  }),
  spec: z.object({ containers: z.tuple([Container]) }),
  status: z
    .object({
      phase: z.enum(["Pending", "Running", "Unknown"]).optional(),
      observedGeneration: z.int().optional(),
      containerStatuses: z.array(Container).optional(),
    })
    .default({}),
});

/** Returns undefined if the pod is missing, malformed, being deleted or has exited. */
export function readPlaceholder(pod: unknown): Placeholder | undefined {
  const { data } = LivePod.safeParse(pod);
  const ledger = data && parseLedger(data.metadata.annotations[LEDGER_ANNOTATION]);
  if (!data || !ledger) return undefined;
  const { metadata, spec, status } = data;
  const size = podSizeOf(spec.containers[0].resources?.requests);
  const applied = status.containerStatuses?.[0]?.resources?.requests;
  const appliedMib = applied && podSizeOf(applied).memoryMib;
  const isCurrent = (status.observedGeneration ?? metadata.generation) === metadata.generation;
  return {
    version: metadata.resourceVersion,
    ledger,
    size,
    withheldMib: Math.min(size.memoryMib, appliedMib ?? Infinity),
    isSettled: isCurrent && appliedMib === size.memoryMib,
  };
}

function parseLedger(text: string): Ledger | undefined {
  return parseJson(Ledger, text);
}
