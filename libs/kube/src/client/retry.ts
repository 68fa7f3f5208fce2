import { delay } from "@cluster-os/std/drivers";
import { KubeError } from "./error.ts";

/**
 * Repeats a request that the API server has put off with 429 and a delay, and so has not executed. It does that under load, and
 * while the first request for a custom resource fills its cache. If `signal` aborts a wait, this throws the server's last error.
 */
export async function retryWhileBusy<T>(send: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof KubeError) || error.status !== 429 || !error.retryAfterMs) throw error;
      await delay(error.retryAfterMs, signal).catch(() => Promise.reject(error));
    }
  }
}
