import { waitFor } from "@cluster-os/std/drivers";
import { must } from "./cluster-os.ts";

export const MINUTE_MS = 60_000;

/**
 * Leaves a file's machines and tests out where the time for beginning some is over, and says so. `CLUSTER_OS_BEGIN_UNTIL` is that time, in
 * seconds since 1970: on a machine that is slow today the checks of a change would not come to an end otherwise.
 */
export function beginInTime(context: Mocha.Context): void {
  const until = Number(process.env["CLUSTER_OS_BEGIN_UNTIL"] ?? Number.POSITIVE_INFINITY);
  if (Date.now() / 1000 < until) return;
  console.log("    LEFT OUT, neither passed nor failed: no time was left to boot its machines");
  context.skip();
}

/** Boots so many bare machines in place of whatever the lab had, and waits until all are Ready. `options` are those of `cluster-os up`. */
export async function bootAnew(machines: number, ...options: readonly string[]): Promise<string> {
  await must(["down"]);
  return must(["up", "--nodes", String(machines), "--timeout", "780", ...options]);
}

/** For a scenario's `after`: ends its machines, unless `CLUSTER_OS_KEEP_LAB` keeps them to be looked at. */
export async function endLab(this: Mocha.Context): Promise<void> {
  this.timeout(2 * MINUTE_MS);
  if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await must(["down"]);
}

/** Waits for a condition of the cluster, and prints how long that took. */
export async function timed(
  what: string,
  condition: () => Promise<boolean>,
  timeoutMs = 2 * MINUTE_MS,
): Promise<void> {
  const started = performance.now();
  await waitFor(condition, { what, timeoutMs, everyMs: 500 });
  console.log(`        (${what}: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
}
