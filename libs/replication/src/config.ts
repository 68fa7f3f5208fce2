import { MAX_HASHES } from "./message.ts";

/** Protocol timings, in milliseconds, and batch limits. */
export interface ReplicationConfig {
  /** Delay from a change in the directory to the scan, so that a burst of writes is read at once. */
  readonly settleMs: number;
  /** Minimum interval between the starts of two scans. */
  readonly captureIntervalMs: number;
  /** The pause after a scan, as a multiple of its duration, so that a large directory is scanned less often. */
  readonly restPerReading: number;
  /** How long a new snapshot waits at most for a majority to store the previous one. */
  readonly paceMs: number;
  /** Interval at which a message without a response is resent. */
  readonly retryMs: number;
  /** A follower that has not stored a difference after this time is sent the full manifest. */
  readonly wholeMs: number;
  /** Interval at which the leader announces its newest snapshot, even if nothing changes. */
  readonly announceMs: number;
  /** Interval at which the directory is scanned without a change notification, because notifications can be lost. */
  readonly rescanMs: number;
  /** Delay before a failed disk operation is retried. */
  readonly diskRetryMs: number;
  /** Limits of one block request, by count and by size. Both are needed, because jobs produce thousands of small blocks. */
  readonly blocksAtOnce: number;
  readonly bytesAtOnce: number;
  /**
   * Duration of a hold, during which a replica promises a later epoch to no node but its leader. 0 disables holds, so a new
   * leader waits only for a majority. Must not be less than the value that these nodes ran with just before.
   */
  readonly holdMs: number;
  /** Interval at which the leader renews its hold. */
  readonly holdEveryMs: number;
}

export const defaultReplicationConfig: ReplicationConfig = {
  settleMs: 8,
  captureIntervalMs: 100,
  restPerReading: 3,
  paceMs: 1_000,
  retryMs: 250,
  wholeMs: 2_000,
  announceMs: 1_000,
  rescanMs: 5_000,
  diskRetryMs: 2_000,
  blocksAtOnce: MAX_HASHES,
  bytesAtOnce: 16 * 1024 * 1024,
  holdMs: 0,
  holdEveryMs: 500,
};
