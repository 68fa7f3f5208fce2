import type { OperatorSnapshot } from "./operator-process.ts";
import { total } from "./samples.ts";

/** The operator's activity between two snapshots. */
export interface Activity {
  readonly seconds: number;
  readonly reconciles: number;
  /** Reconciles that failed and were requeued. */
  readonly retries: number;
  readonly patches: number;
  /** Events created. */
  readonly posts: number;
  /** Renewals of its own lease. */
  readonly puts: number;
  readonly deletes: number;
  /** Lists and watches. */
  readonly gets: number;
  /** The mean latency of a patch, in milliseconds. NaN if there was none. */
  readonly patchLatencyMs: number;
  /** CPU use, as a fraction of one core. */
  readonly cpuShare: number;
}

export function activityBetween(before: OperatorSnapshot, after: OperatorSnapshot): Activity {
  const increase = (name: string, labels: Readonly<Record<string, string>> = {}): number =>
    total(after.samples, name, labels) - total(before.samples, name, labels);
  const patch = { verb: "PATCH" };
  const requests = (method: string): number => increase("rest_client_requests_total", { method });
  const seconds = (after.at - before.at) / 1000;
  return {
    seconds,
    reconciles: increase("controller_runtime_reconcile_total"),
    retries: increase("workqueue_retries_total"),
    patches: requests("PATCH"),
    posts: requests("POST"),
    puts: requests("PUT"),
    deletes: requests("DELETE"),
    gets: requests("GET"),
    patchLatencyMs: (1000 * increase("rest_client_request_duration_seconds_sum", patch)) / requests("PATCH"),
    cpuShare: (after.usage.ticks - before.usage.ticks) / 100 / seconds,
  };
}

/** Counts the writes, excluding renewals of the operator's own Lease. */
export function writesOf({ patches, posts, deletes }: Activity): number {
  return patches + posts + deletes;
}

export interface Phase {
  readonly name: string;
  readonly activity: Activity;
  readonly after: OperatorSnapshot;
}

export const PHASE_HEADERS = [
  "phase",
  "time (s)",
  "reconciles (1)",
  "retries (1)",
  "patches (1)",
  "events (1)",
  "reads (1)",
  "API latency (ms)",
  "CPU (% of a core)",
  "PSS (MiB)",
  "RSS (MiB)",
  "charged (MiB)",
] as const;

export function phaseRow({ name, activity, after }: Phase): readonly string[] {
  const { seconds, reconciles, retries, patches, posts, gets, patchLatencyMs, cpuShare } = activity;
  return [
    name,
    seconds.toFixed(0),
    ...[reconciles, retries, patches, posts, gets].map(String),
    Number.isNaN(patchLatencyMs) ? "" : patchLatencyMs.toFixed(0),
    (cpuShare * 100).toFixed(1),
    ...[after.usage.pssKib * 1024, after.usage.rssKib * 1024, after.charged].map((bytes) =>
      (bytes / 2 ** 20).toFixed(0),
    ),
  ];
}
