import type { Timeouts } from "@cluster-os/std";
import { z } from "zod";

/** `perf dump osd op_latency` on an OSD's admin socket: the clients' operations so far, and their seconds. */
export const OsdLatency = z.object({
  osd: z.object({ op_latency: z.object({ avgcount: z.number(), sum: z.number() }) }),
});
export type OsdLatency = z.infer<typeof OsdLatency>;

/** Between two samples. Fewer come from an idle cluster's own databases. */
const MIN_OPERATIONS = 20;

/**
 * The seconds for which an OSD on a hard disk pauses after each recovered object. Ceph's constant 0.1 would take weeks for millions
 * of files, so the pause is half of the time that clients wait, up to that value.
 */
export function recoveryPause(before: OsdLatency | undefined, after: OsdLatency, timeouts: Timeouts): number {
  const [from, to] = [(before ?? after).osd.op_latency, after.osd.op_latency];
  const operations = to.avgcount - from.avgcount;
  if (operations < MIN_OPERATIONS) return 0;
  const waitS = (to.sum - from.sum) / operations / timeouts.scale;
  return Math.min(0.1, Math.max(0, Math.floor(50 * waitS) / 100));
}
