/** slurm-operator's accounting for one node: which of its pods need loans, and the size of its placeholder pod. */
import { isDeepStrictEqual } from "node:util";
import type { Ledger, Loan, Placeholder, PodSize, PoolStatus } from "@cluster-os/api";

export interface PoolPod extends PodSize, Pick<Loan, "comment" | "owner"> {
  readonly uid: string;
  /** It has a system priority class. */
  readonly isSystem: boolean;
  /** The UID of its controller, such as a ReplicaSet. */
  readonly group?: string | undefined;
}

export interface PoolNode {
  readonly name: string;
  /** SLURM allocates this many CPUs at a time. The default is 1. */
  readonly threads?: number;
  readonly allocatable: PodSize;
  readonly status: PoolStatus;
  readonly placeholder: Placeholder | undefined;
  /** The pods that hold resources on the node, oldest first and without the placeholder. */
  readonly pods: readonly PoolPod[];
}

/** For the control plane, the operators and the hub. They share the jobs' cores by weight. */
const ALLOWANCE_MILLI_CPUS = 1400;
/** The part of the allowance that other pods may keep, so that a small DaemonSet does not block every whole-node job. */
const SMALL_PODS: PodSize = { milliCpus: 250, memoryMib: 128 };
/** The loan's own job must be able to start within its memory limit. */
const SMALLEST_LOAN_MIB = 64;

export function total(sizes: readonly PodSize[]): PodSize {
  return {
    milliCpus: sizes.reduce((sum, { milliCpus }) => sum + milliCpus, 0),
    memoryMib: sizes.reduce((sum, { memoryMib }) => sum + memoryMib, 0),
  };
}

export function fits(sizes: readonly PodSize[], limit: PodSize): boolean {
  const { milliCpus, memoryMib } = total(sizes);
  return milliCpus <= limit.milliCpus && memoryMib <= limit.memoryMib;
}

export function isGranted({ status }: PoolNode, loan: Loan): boolean {
  return status.loans.some(({ id, granted }) => id === loan.id && granted);
}

/** The pods on the node that need a loan. One that the scheduler fitted into the allowance borrows too, to free it for system pods. */
export function borrowersOn({ pods, status }: PoolNode): readonly PoolPod[] {
  const allowance = { milliCpus: ALLOWANCE_MILLI_CPUS, memoryMib: status.allowanceMib };
  const exempt: PoolPod[] = [];
  for (const pod of pods.toSorted((one, other) => Number(other.isSystem) - Number(one.isSystem))) {
    const all = [...exempt, pod];
    const others = all.filter(({ isSystem }) => !isSystem);
    if (fits(all, allowance) && fits(others, SMALL_PODS)) exempt.push(pod);
  }
  return pods.filter((pod) => !exempt.includes(pod));
}

function loanMib({ status }: PoolNode, pod: PoolPod): number {
  return Math.min(status.memoryMib, Math.max(SMALLEST_LOAN_MIB, Math.ceil(pod.memoryMib)));
}

/** A pod that was resized needs a new loan. */
export function isLoanOf(node: PoolNode, loan: Loan, pod: PoolPod): boolean {
  return loan.podUid === pod.uid && loan.milliCpus === pod.milliCpus && loan.memoryMib === loanMib(node, pod);
}

/** The CPUs that SLURM allocates to a job that requests `cpus`. */
export function cpusOfCores({ threads = 1 }: PoolNode, cpus: number): number {
  return Math.ceil(cpus / threads) * threads;
}

/**
 * Fractions of cores add up over the node's `loans`, and the loan that completes a core holds it. Its job requests no more CPUs
 * than the pod, because they count against the owner's limits.
 */
export function newLoan(node: PoolNode, loans: readonly Loan[], pod: PoolPod): Loan {
  const { uid, comment, owner, milliCpus } = pod;
  const { threads = 1 } = node;
  const inWholeCores = (amount: number): number => Math.floor(amount / 1000 / threads) * threads;
  const held = loans.reduce((sum, { cpus }) => sum + cpusOfCores(node, cpus), 0);
  const missing = inWholeCores(total([...loans, pod]).milliCpus) - held;
  const cpus = Math.min(Math.max(missing, inWholeCores(milliCpus)), Math.ceil(milliCpus / 1000));
  return {
    id: `${uid}.${node.placeholder?.version ?? 0}`,
    podUid: uid,
    comment,
    ...(owner !== undefined && { owner }),
    milliCpus,
    memoryMib: loanMib(node, pod),
    cpus: Math.min(cpus, node.status.cpus),
    isPlaced: node.pods.includes(pod),
  };
}

/** SLURM's part and the host's reserve. It is less while the kubelet still withholds a fixed share. */
function fullMibOf({ allocatable, status }: PoolNode): number {
  return Math.max(1, Math.floor(allocatable.memoryMib - status.allowanceMib));
}

/** SLURM's part without the granted loans, but never more than fits beside the node's pods. A request cannot be resized to zero. */
export function placeholderSize(node: PoolNode, loans: readonly Loan[]): PodSize {
  const { milliCpus, memoryMib } = node.allocatable;
  const lent = total(loans.filter((loan) => isGranted(node, loan)));
  const used = total(node.pods);
  // What the placeholder already has yields only to a grant, and not to a pod's request for a resize.
  const roomMib = Math.max(Math.floor(memoryMib - used.memoryMib), node.placeholder?.withheldMib ?? 0);
  return {
    milliCpus: Math.max(1, milliCpus - Math.max(ALLOWANCE_MILLI_CPUS + lent.milliCpus, used.milliCpus)),
    memoryMib: Math.max(1, Math.min(fullMibOf(node) - lent.memoryMib, roomMib)),
  };
}

export type PlaceholderWrite =
  | { readonly kind: "create"; readonly size: PodSize; readonly ledger: Ledger }
  | { readonly kind: "resize"; readonly size: PodSize }
  | { readonly kind: "list"; readonly ledger: Ledger };

/**
 * The next write toward `loans`. The placeholder grows before a loan leaves the ledger. node-agent takes the difference between
 * `fullMib` and the size as lent, so a larger `fullMib` is written before the size.
 */
export function nextWrite(node: PoolNode, loans: readonly Loan[]): PlaceholderWrite | undefined {
  const { placeholder } = node;
  const size = placeholderSize(node, loans);
  const fullMib = fullMibOf(node);
  if (!placeholder) return { kind: "create", size, ledger: { fullMib, loans: [] } };
  if (fullMib > placeholder.ledger.fullMib)
    return { kind: "list", ledger: { ...placeholder.ledger, fullMib } };
  if (!isDeepStrictEqual(size, placeholder.size)) return { kind: "resize", size };
  const ledger = { fullMib, loans };
  return isDeepStrictEqual(ledger, placeholder.ledger) ? undefined : { kind: "list", ledger };
}
