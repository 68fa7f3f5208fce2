/** Lets a scenario that does not test availability continue after an outage of the API or of slurmctld. */
import type { Lab } from "@cluster-os/lab";
import { findReadyServer, type Cluster } from "@cluster-os/lab-cluster";
import { describeError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { currentCluster } from "./cluster-os.ts";

const PAUSE_MS = 3000;
/** How long the hub and slurmctld may need to recover after the API is back. */
const RECOVERY_MS = 60_000;
const MAX_ATTEMPTS = 3;

export const retryWhile: Cluster["retryWhile"] = (...args) => currentCluster().retryWhile(...args);

/** For a check whose errors do not name their cause. Repeats it only if there was a moment without a ready server while it ran. */
export async function repeatAfterOutage<T>(lab: Lab, attempt: (isRepeat: boolean) => Promise<T>): Promise<T> {
  let lastOutage = Number.NEGATIVE_INFINITY;
  const check = async (): Promise<void> => {
    if ((await findReadyServer(lab)) === undefined) lastOutage = performance.now();
  };
  const finished = new AbortController();
  const watch = async (): Promise<void> => {
    while (!finished.signal.aborted)
      await delay(PAUSE_MS, finished.signal)
        .then(check)
        .catch(() => undefined);
  };
  const watching = watch();
  try {
    for (let count = 1; ; count += 1) {
      const started = performance.now();
      try {
        return await attempt(count > 1);
      } catch (error) {
        // Bootstrap reports an outage some seconds after the first request fails.
        await delay(3 * PAUSE_MS);
        if (lastOutage < started || count === MAX_ATTEMPTS) throw error;
        console.log(`        (repeating after an outage of the API: ${describeError(error)})`);
      }
      const deadline = performance.now() + currentCluster().outageMs;
      while (performance.now() < Math.min(lastOutage + RECOVERY_MS * currentCluster().slowness, deadline))
        await delay(PAUSE_MS);
    }
  } finally {
    finished.abort();
    await watching;
  }
}
