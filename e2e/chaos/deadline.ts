import { delay } from "@cluster-os/std/drivers";
import { currentCluster } from "../support/cluster-os.ts";

/** Lengthens a time for containers by the driver's slowness. */
export function scaled(ms: number): number {
  return ms * currentCluster().slowness;
}

/** Throws if `work` takes too long, but does not stop it: a process that waits for stalled storage cannot be killed. */
export function withDeadline<T>(what: string, timeoutMs: number, work: Promise<T>): Promise<T> {
  const done = new AbortController();
  const expired = delay(scaled(timeoutMs), done.signal).then(() => {
    throw new Error(`timed out after ${scaled(timeoutMs) / 1000} s waiting for ${what}`);
  });
  return Promise.race([work, expired]).finally(() => done.abort());
}
