import type { ReplicationInput } from "./protocol.ts";

/** A single scan fails whenever it meets a file that is being replaced, so only a series of failures is a stall. */
export const FAILURES_UNTIL_STALL = 8;

interface Failures {
  readonly count: number;
  /** The cause at the start of the stall. It stays the same, so that the node's status does not change with every attempt. */
  readonly reason?: string;
}

const NONE: Failures = { count: 0 };

/** Detects that a leader takes no snapshots, because it cannot read the directory or cannot write to its store. */
export class StallDetector {
  #scans = NONE;
  #writes = NONE;

  /** Why no snapshots are taken, or undefined if they are. */
  get reason(): string | undefined {
    return this.#scans.reason ?? this.#writes.reason;
  }

  observe(input: ReplicationInput): void {
    if (input.kind === "captured") this.#scans = NONE;
    else if (input.kind === "committed") this.#writes = NONE;
    else if (input.kind === "capture-failed") this.#scans = withFailure(this.#scans, input.reason);
    else if (input.kind === "commit-failed") this.#writes = withFailure(this.#writes, input.reason);
  }
}

function withFailure(failures: Failures, reason: string): Failures {
  if (failures.reason !== undefined) return failures;
  const count = failures.count + 1;
  return count < FAILURES_UNTIL_STALL ? { count } : { count, reason };
}
