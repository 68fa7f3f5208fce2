/** The invariants of a pool that has converged. */
import type { LoanJob, PoolNode, PoolPod, PoolState, Usage } from "./pool-state.ts";

/** Describes each violation. `required` has the keys of pods that must exist; a fault may remove any other. */
export function loanViolations(pool: PoolState, required: readonly string[]): readonly string[] {
  const { nodes, pods, loans } = pool;
  return [
    ...required
      .filter((key) => !pods.some((pod) => pod.key === key))
      .map((key) => `pod ${key} is missing or has failed`),
    ...pods.flatMap((pod) => podViolations(pod, loans)),
    ...loans
      .filter((loan) => !pods.some((pod) => isLoanOf(pod, loan)))
      .map(({ id, state, node, pod }) => `loan ${id} (${state}) on ${node} has no pod ${pod} there`),
    ...nodes.flatMap((node) => nodeViolations(node, pool)),
  ];
}

/** The number of the test's pods that run on a loan. */
export function countBorrowers({ pods, loans }: PoolState): number {
  return pods.filter((pod) => pod.isBorrower && podViolations(pod, loans).length === 0).length;
}

function isLoanOf(pod: PoolPod, loan: LoanJob): boolean {
  return loan.pod === pod.key && loan.node === pod.node;
}

function hasStarted({ state }: LoanJob): boolean {
  return state === "RUNNING" || state === "SUSPENDED";
}

function totalMib(items: readonly { readonly memoryMib: number }[]): number {
  return items.reduce((sum, { memoryMib }) => sum + memoryMib, 0);
}

function podViolations(pod: PoolPod, loans: readonly LoanJob[]): readonly string[] {
  const own = loans.filter((loan) => isLoanOf(pod, loan));
  if (own.length > 1) return [`pod ${pod.key} has the loans ${own.map(({ id }) => id).join(", ")}`];
  if (!pod.isBorrower) return [];
  if (pod.state !== "Running") return [`pod ${pod.key} is ${pod.state}`];
  const lentMib = totalMib(own.filter(hasStarted));
  if (lentMib >= pod.memoryMib) return [];
  return [`pod ${pod.key} on ${pod.node} requests ${pod.memoryMib} MiB, but has borrowed ${lentMib} MiB`];
}

function nodeViolations(node: PoolNode, { pods, loans }: PoolState): readonly string[] {
  const { name, releasedMib } = node;
  const lentMib = totalMib(loans.filter((loan) => loan.node === name && hasStarted(loan)));
  const requestedMib = totalMib(pods.filter((pod) => pod.node === name));
  const usages: Readonly<Record<string, Usage>> = {
    "CPUs in SLURM": node.slurmCpus,
    "MiB in SLURM": node.slurmMib,
    "MiB in Kubernetes": { allocated: requestedMib, capacity: node.allocatableMib },
  };
  const found = Object.entries(usages)
    .filter(([, { allocated, capacity }]) => allocated > capacity)
    .map(([unit, { allocated, capacity }]) => `${name} has allocated ${allocated} of ${capacity} ${unit}`);
  if (releasedMib === undefined) found.push(`${name} has no placeholder pod`);
  // SLURM could give the difference to a job.
  else if (releasedMib > lentMib)
    found.push(`${name} offers pods ${releasedMib} MiB, but has lent ${lentMib} MiB`);
  return found;
}
