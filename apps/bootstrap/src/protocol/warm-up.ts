import { setImmediate } from "node:timers/promises";
import { warmUp } from "@cluster-os/membership";
import { describeError, type Logger, type Rng } from "@cluster-os/std";

let hasStarted = false;

/**
 * Runs the membership warm-up once per process, while this host discovers others. It yields to the event loop after each message.
 * Dispose of it to stop early.
 */
export function startWarmUp({ rng, logger }: { readonly rng: Rng; readonly logger: Logger }): Disposable {
  const stopping = new AbortController();
  if (!hasStarted) {
    warmUpInBackground(rng, stopping.signal).catch((error: unknown) => {
      logger.error("the membership warm-up failed", { error: describeError(error) });
    });
  }
  hasStarted = true;
  return { [Symbol.dispose]: () => stopping.abort() };
}

async function warmUpInBackground(rng: Rng, signal: AbortSignal): Promise<void> {
  for (const _message of warmUp(rng)) {
    await setImmediate();
    if (signal.aborted) return;
  }
}
