import { repeat } from "@cluster-os/reconcile/drivers";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { Timeouts, type Clock, type Logger, type Rng } from "@cluster-os/std";

/** The largest value that the config file allows. It applies until the real one is known. */
const MAX_TIMEOUT_SCALE = 20;
const EVERY_MS = 2_000;

/** Waits for bootstrap, and returns the node's timeouts. They are unscaled if `signal` is aborted first. */
export async function queryTimeouts(
  shared: { readonly clock: Clock; readonly rng: Rng; readonly logger: Logger },
  signal: AbortSignal,
): Promise<Timeouts> {
  const bootstrap = new LocalApiClient({ timeouts: new Timeouts(MAX_TIMEOUT_SCALE) });
  const known = new AbortController();
  let timeouts = Timeouts.DEFAULT;
  const round = async (until: AbortSignal): Promise<void> => {
    timeouts = new Timeouts((await bootstrap.status(until)).patience);
    known.abort();
  };
  await repeat(
    { name: "timeout-scale", everyMs: EVERY_MS, round, ...shared },
    AbortSignal.any([signal, known.signal]),
  );
  return timeouts;
}
