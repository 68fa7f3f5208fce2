import type { Retiring } from "@cluster-os/api";
import type { Clock } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { PeerApiError } from "../peer-api/protocol.ts";
import { planDeparture, type DepartureObserved } from "./plan.ts";

export interface HandOverOptions {
  /** Returns the planner's inputs, except for those that the handover sets itself. */
  readonly observe: (mayReduce: boolean) => Omit<DepartureObserved, "isRetiring" | "mayReduce">;
  /** Announces that this node is retiring as a server; undefined withdraws the announcement. */
  readonly retire: (how: Retiring | undefined) => void;
  /** Called with the reason each time the handover has to wait. */
  readonly onWait: (reason: string) => void;
  readonly clock: Clock;
  /** After this many milliseconds the handover is abandoned, and the node stays in the cluster. */
  readonly timeoutMs: number;
  readonly everyMs: number;
}

/**
 * Resolves once this node has no control-plane role. If the handover is rejected, times out or is cancelled, the node stays and
 * withdraws its retirement, so that autopilot can elect it again.
 */
export async function handOver(
  options: HandOverOptions,
  { anyway }: { readonly anyway: boolean },
  signal: AbortSignal,
): Promise<void> {
  const { observe, retire, onWait, clock, timeoutMs, everyMs } = options;
  const deadline = clock.now() + timeoutMs;
  let isRetiring = false;
  try {
    for (;;) {
      signal.throwIfAborted();
      const step = planDeparture({ ...observe(anyway), isRetiring, mayReduce: anyway });
      switch (step.kind) {
        case "go":
          return;
        case "reject":
          throw new PeerApiError(step.status, step.reason);
        case "retire":
          retire(anyway ? "anyway" : "when-replaced");
          isRetiring = true;
          break;
        case "wait":
          onWait(step.reason);
          if (clock.now() > deadline)
            throw new PeerApiError(
              503,
              `timed out handing over this node's control-plane role: ${step.reason}`,
            );
          await delay(everyMs, signal);
          break;
        default:
          step satisfies never;
      }
    }
  } catch (error) {
    if (isRetiring) retire(undefined);
    throw error;
  }
}
