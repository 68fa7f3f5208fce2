import { repeat } from "@cluster-os/reconcile/drivers";
import { LocalApiClient } from "@cluster-os/api/drivers";
import type { Clock, Logger, Rng } from "@cluster-os/std";

/** The largest value that the config file allows. It applies until the real one is known. */
const MAX_TIMEOUT_SCALE = 20;
const EVERY_MS = 2_000;

/** Waits for bootstrap, and returns the node's timeout multiplier. Returns 1 if `signal` is aborted first. */
export async function queryTimeoutScale(
  shared: { readonly clock: Clock; readonly rng: Rng; readonly logger: Logger },
  signal: AbortSignal,
): Promise<number> {
  const bootstrap = new LocalApiClient({ patience: MAX_TIMEOUT_SCALE });
  const known = new AbortController();
  let timeoutScale = 1;
  const round = async (until: AbortSignal): Promise<void> => {
    timeoutScale = (await bootstrap.status(until)).patience ?? 1;
    known.abort();
  };
  await repeat(
    { name: "timeout-scale", everyMs: EVERY_MS, round, ...shared },
    AbortSignal.any([signal, known.signal]),
  );
  return timeoutScale;
}
