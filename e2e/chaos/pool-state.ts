/** Parses what Kubernetes and SLURM report about the pool. It uses neither the operator's ledger nor node-agent's status. */
import { PLACEHOLDER_LABEL, podSizeOf, readPlaceholder } from "@cluster-os/api";

/** Marks the test's pods. Each is too large to run without a loan. */
export const BORROWER_LABEL = "chaos-borrower";

export const LIST_OBJECTS = ["get", "pods,nodes", "--all-namespaces"] as const;
export const LIST_NODES = ["scontrol", "--oneliner", "show", "node"] as const;
export const LIST_JOBS = ["squeue", "--all", "--noheader", "--noconvert", "--format=%A|%j|%T|%m|%k"] as const;

type Quantities = Readonly<Record<string, string>>;

/** A Pod or a Node. */
export interface ListedObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Quantities;
    readonly deletionTimestamp?: string;
  };
  readonly spec?: {
    readonly nodeName?: string;
    readonly containers?: readonly { readonly resources?: { readonly requests?: Quantities } }[];
  };
  readonly status?: { readonly phase?: string; readonly allocatable?: Quantities };
}

export interface PoolPod {
  /** NAMESPACE/NAME. */
  readonly key: string;
  readonly node: string | undefined;
  /** The phase, or "Terminating". */
  readonly state: string;
  readonly memoryMib: number;
  readonly isBorrower: boolean;
}

export interface LoanJob {
  readonly id: string;
  readonly node: string;
  /** The key of the pod that its comment names. */
  readonly pod: string;
  readonly state: string;
  readonly memoryMib: number;
}

export interface Usage {
  readonly allocated: number;
  readonly capacity: number;
}

export interface PoolNode {
  readonly name: string;
  readonly slurmCpus: Usage;
  readonly slurmMib: Usage;
  readonly allocatableMib: number;
  /** How much of SLURM's memory the placeholder pod has released to the scheduler; undefined without a placeholder. */
  readonly releasedMib: number | undefined;
}

export interface PoolState {
  readonly nodes: readonly PoolNode[];
  /** Without pods that have exited or that the kubelet rejected. */
  readonly pods: readonly PoolPod[];
  readonly loans: readonly LoanJob[];
}

/** Takes the output of {@link LIST_OBJECTS}, {@link LIST_NODES} and {@link LIST_JOBS}. */
export function parsePool(objects: readonly ListedObject[], nodes: string, jobs: string): PoolState {
  const pods = objects.filter(
    ({ kind, status }) => kind === "Pod" && status?.phase !== "Succeeded" && status?.phase !== "Failed",
  );
  return {
    nodes: objects.filter(({ kind }) => kind === "Node").map((node) => parseNode(node, pods, nodes)),
    pods: pods.map(parsePod),
    loans: jobs.split("\n").flatMap(parseLoan),
  };
}

function parseNode(
  { metadata: { name }, status }: ListedObject,
  pods: readonly ListedObject[],
  text: string,
): PoolNode {
  const line = text.split("\n").find((one) => one.startsWith(`NodeName=${name} `)) ?? "";
  const field = (key: string): number => {
    const value = new RegExp(` ${key}=(\\d+)`).exec(line)?.[1];
    if (value === undefined) throw new Error(`scontrol shows no ${key} for ${name}`);
    return Number(value);
  };
  const placeholder = readPlaceholder(
    pods.find(({ metadata, spec }) => metadata.labels?.[PLACEHOLDER_LABEL] && spec?.nodeName === name),
  );
  return {
    name,
    slurmCpus: { allocated: field("CPUAlloc"), capacity: field("CPUTot") },
    slurmMib: { allocated: field("AllocMem"), capacity: field("RealMemory") },
    allocatableMib: podSizeOf(status?.allocatable).memoryMib,
    releasedMib: placeholder && placeholder.ledger.fullMib - placeholder.size.memoryMib,
  };
}

function parsePod({ metadata, spec, status }: ListedObject): PoolPod {
  const sizes = (spec?.containers ?? []).map(({ resources }) => podSizeOf(resources?.requests));
  return {
    key: `${metadata.namespace}/${metadata.name}`,
    node: spec?.nodeName,
    state: metadata.deletionTimestamp === undefined ? (status?.phase ?? "Pending") : "Terminating",
    memoryMib: sizes.reduce((sum, { memoryMib }) => sum + memoryMib, 0),
    isBorrower: metadata.labels?.[BORROWER_LABEL] !== undefined,
  };
}

function parseLoan(line: string): readonly LoanJob[] {
  const [id = "", name = "", state = "", memory = "", comment = ""] = line.split("|");
  const node = /^pod-loan@(.+)$/.exec(name)?.[1];
  if (node === undefined) return [];
  const [, amount, unit] = /^(\d+)([MG]?)$/.exec(memory) ?? [];
  if (amount === undefined) throw new Error(`cannot parse the memory in this line of squeue: ${line}`);
  const memoryMib = Number(amount) * (unit === "G" ? 1024 : 1);
  return [{ id, node, pod: comment.replace(/^(pod|notebook) /, ""), state, memoryMib }];
}
