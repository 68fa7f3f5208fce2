/** The result of one reconcile. */
export type ResultKind = "success" | "requeue-after" | "error" | "terminal-error";

/**
 * Metrics hooks of a queue and its controller. Times are in milliseconds. Hooks must be fast and must not
 * throw.
 */
export interface ReconcileMetrics {
  /** A key became ready, immediately or after its delay. */
  added(): void;
  /** A key was requeued after a failure. */
  retried(): void;
  /** A worker took a key that had been ready for `waitedMs`. */
  taken(waitedMs: number): void;
  /** A worker finished a key after `tookMs`. */
  worked(tookMs: number): void;
  /** The number of ready keys changed. */
  depth(count: number): void;
  /** A reconcile finished. */
  result(kind: ResultKind): void;
}

/** Discards all metrics. */
export const NO_METRICS: ReconcileMetrics = {
  added: () => {},
  retried: () => {},
  taken: () => {},
  worked: () => {},
  depth: () => {},
  result: () => {},
};
