import { delay } from "@cluster-os/std/drivers";

/** Throws if `work` takes too long, but does not stop it: a process that waits for stalled storage cannot be killed. */
export function withDeadline<T>(what: string, timeoutMs: number, work: Promise<T>): Promise<T> {
  const done = new AbortController();
  const expired = delay(timeoutMs, done.signal).then(() => {
    throw new Error(`timed out after ${timeoutMs / 1000} s waiting for ${what}`);
  });
  return Promise.race([work, expired]).finally(() => done.abort());
}
