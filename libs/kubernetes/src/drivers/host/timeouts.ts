import { Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import type { Host } from "./host.ts";

/** Returns the host's timeouts. Do not apply them to its commands and requests, which the host scales itself. */
export function timeoutsOf(host: Host): Timeouts {
  return new Timeouts(host.patience);
}

/** Like `waitFor`, but scales the timeout and the polling period for the host. */
export function pollOn<T>(
  host: Host,
  check: () => Promise<T | undefined | false> | T | undefined | false,
  { timeoutMs, everyMs = 50, ...options }: Parameters<typeof waitFor>[1],
): Promise<T> {
  const timeouts = timeoutsOf(host);
  return waitFor(check, { ...options, timeoutMs: timeouts.ms(timeoutMs), everyMs: timeouts.ms(everyMs) });
}
