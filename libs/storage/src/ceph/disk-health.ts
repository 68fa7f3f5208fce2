/**
 * Finds slow and flapping disks. Ceph's warnings cannot: SLOW_OPS also names OSDs that wait for a peer, and BlueStore's latencies
 * and alerts include the time in a queue, which is long on a healthy disk under load. The kernel's counters give the time for
 * which the disk itself works on each request.
 */
import type { Timeouts } from "@cluster-os/std";

export const DISK_SAMPLE_MS = 10_000;
/** A healthy hard disk takes a third of this time for a request, and transfers faster than this even on USB 2. */
const REQUEST_MS = 50;
const SECTORS_PER_MS = 40;
/** A disk that is busy for less of the time delays nobody, and may only be waking up. */
const BUSY_PART = 0.2;
/** A disk is slow from `raise` slow samples among the last ones, until only `clear` are left. */
const SAMPLES = { kept: 12, raise: 9, clear: 3 };
const FLAPPING = { restarts: 3, withinMs: 30 * 60_000 };

export interface DiskSample {
  readonly at: number;
  /** The disk's `stat` file in sysfs. */
  readonly stat: string | undefined;
  /** Identifies the OSD's process. Undefined while the OSD is not up. */
  readonly run: number | undefined;
}

export interface DiskHealth {
  readonly last?: DiskSample;
  readonly run?: number | undefined;
  readonly slowSamples: readonly boolean[];
  readonly restarts: readonly number[];
  readonly reason?: "Slow" | "Flapping" | undefined;
}

export function nextDiskHealth(
  before: DiskHealth | undefined,
  sample: DiskSample,
  timeouts: Timeouts,
): DiskHealth {
  const { last, run = sample.run, slowSamples: earlier = [], restarts: known = [], reason } = before ?? {};
  const slowSamples = [...earlier, last !== undefined && wasSlow(last, sample, timeouts)].slice(
    -SAMPLES.kept,
  );
  const count = slowSamples.filter(Boolean).length;
  const isSlow = reason === "Slow" ? count > SAMPLES.clear : count >= SAMPLES.raise;
  const restarts = [...known, ...((sample.run ?? run) === run ? [] : [sample.at])].filter(
    (at) => sample.at - at < FLAPPING.withinMs,
  );
  const isFlapping = restarts.length >= FLAPPING.restarts;
  const next = { last: sample, run: sample.run ?? run, slowSamples, restarts };
  return { ...next, reason: isSlow ? "Slow" : isFlapping ? "Flapping" : undefined };
}

/** The columns are those of Documentation/block/stat.rst in Linux. */
function wasSlow(before: DiskSample, after: DiskSample, timeouts: Timeouts): boolean {
  const [from, to] = [before, after].map(({ stat = "" }) => stat.trim().split(/\s+/).map(Number));
  const growth = (column: number): number => (to?.[column] ?? NaN) - (from?.[column] ?? NaN);
  const healthyMs =
    (growth(0) + growth(4) + growth(11)) * REQUEST_MS + (growth(2) + growth(6)) / SECTORS_PER_MS;
  return growth(9) > Math.max(BUSY_PART * (after.at - before.at), timeouts.scale * healthyMs);
}
