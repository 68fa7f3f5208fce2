import { describeError, type Logger } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";

export interface StopWorkloadsOptions {
  /** Stops all loops, and aborts the passes in progress. */
  readonly stopLoops: () => Promise<void>;
  /** Runs while the mesh still works. It must not throw. */
  readonly beforeStop?: (signal: AbortSignal) => Promise<void>;
  readonly haltKubernetes: (signal: AbortSignal) => Promise<void>;
  readonly stopMesh: (signal: AbortSignal) => Promise<void>;
  /** Runs after everything has stopped. In a merge, it prepares the node to join the other cluster. */
  readonly goOver?: () => Promise<void>;
  readonly logger: Logger;
}

const RETRY_MS = 5_000;

/**
 * Stops all cluster workloads on a node that was revoked, was replaced by a host with the same identity, or whose cluster was
 * merged into another. It keeps the data, because only the owner knows what is worth keeping. It retries until it succeeds, and starts over
 * after a restart.
 */
export async function stopWorkloads(options: StopWorkloadsOptions, signal: AbortSignal): Promise<void> {
  const { stopLoops, haltKubernetes, stopMesh, goOver, logger } = options;
  logger.warn("this node is no longer a member; stopping its workloads and keeping its data", {});
  await stopLoops();
  await options.beforeStop?.(signal);
  // Stop the mesh first, which cuts off everything on this node from the cluster.
  for (const [component, stop] of [
    ["mesh", stopMesh],
    ["kubernetes", haltKubernetes],
    ["cluster", goOver ?? (() => Promise.resolve())],
  ] as const) {
    while (!signal.aborted) {
      try {
        await stop(signal);
        break;
      } catch (error) {
        if (signal.aborted) return;
        logger.warn("could not stop the workloads yet", { part: component, error: describeError(error) });
        await delay(RETRY_MS, signal).catch(() => {});
      }
    }
  }
  logger.warn("stopped all cluster workloads", {});
}
