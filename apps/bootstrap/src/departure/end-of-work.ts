import { describeError, type Logger } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";

export interface EndOfWorkOptions {
  /** Rounds of all loops end, those under way too. */
  readonly stopLoops: () => Promise<void>;
  readonly haltKubernetes: (signal: AbortSignal) => Promise<void>;
  readonly stopMesh: (signal: AbortSignal) => Promise<void>;
  /** What is to follow once all work has ended. */
  readonly goOver?: () => Promise<void>;
  readonly logger: Logger;
}

const TRY_AGAIN_MS = 5_000;

/**
 * What a machine does once it knows that it is revoked, that another one with its identity took its place, or that its cluster has
 * dissolved: whatever it did for the cluster ends. Data stays, since nobody but its owner knows what of it is worth keeping. Goes on
 * until it is done; a restart begins again.
 */
export async function endWork(options: EndOfWorkOptions, signal: AbortSignal): Promise<void> {
  const { stopLoops, haltKubernetes, stopMesh, goOver, logger } = options;
  logger.warn("this node is no longer a member; stopping its workloads and keeping its data", {});
  await stopLoops();
  // The mesh first: without it, nothing that runs here reaches the cluster any more.
  for (const [what, act] of [
    ["mesh", stopMesh],
    ["kubernetes", haltKubernetes],
    ["cluster", goOver ?? (() => Promise.resolve())],
  ] as const) {
    while (!signal.aborted) {
      try {
        await act(signal);
        break;
      } catch (error) {
        if (signal.aborted) return;
        logger.warn("could not stop the workloads yet", { part: what, error: describeError(error) });
        await delay(TRY_AGAIN_MS, signal).catch(() => {});
      }
    }
  }
  logger.warn("stopped all cluster workloads", {});
}
