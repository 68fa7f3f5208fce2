import { describeOffset } from "./clock-condition.ts";

/**
 * The largest step back that a running cluster survives. Kubernetes dates a certificate five minutes back, and some node
 * may have received one a moment ago.
 */
const LARGEST_STEP_BACK_MS = 240_000;

/**
 * Why a cluster must not start to follow the pool; undefined if it may. `aheadMs` is how far this clock is ahead of the
 * pool, and `offsetsMs` how far it is ahead of each other server. The latest clock counts, because all servers follow
 * one that has an outside source.
 */
export function stepBackProblem(
  pool: string,
  aheadMs: number,
  offsetsMs: readonly number[],
): string | undefined {
  const stepMs = aheadMs - Math.min(0, ...offsetsMs);
  if (stepMs <= LARGEST_STEP_BACK_MS) return undefined;
  return (
    `the cluster's clock is ${describeOffset(stepMs)} of ${pool} and is not corrected, because its certificates ` +
    "would not be valid yet. The cluster keeps working. To correct the time, reinstall all nodes with the internet " +
    `connected, or set \`timeSources: [${pool}]\` on the servers and restart them: Kubernetes can then be ` +
    "unavailable for as long as the clock was ahead"
  );
}
