import { describeError } from "@cluster-os/std";

const REPORT_EVERY_MS = 60_000;

/** Wraps a check that is polled, so that a long wait logs its reason once a minute. */
export function withProgress<T>(check: () => Promise<T>): () => Promise<T> {
  let reportedAt = performance.now();
  return () =>
    check().catch((error: unknown) => {
      if (performance.now() - reportedAt >= REPORT_EVERY_MS) {
        log(`still waiting: ${describeError(error)}`);
        reportedAt = performance.now();
      }
      throw error;
    });
}

export function log(message: string): void {
  console.log(`${new Date().toISOString().slice(11, 19)}  ${message}`);
}
