/** The cap on a step's delay, in milliseconds, so that a suspend does not count as overload. */
const WORST_STEP_MS = 250;
/** The cap on a ping's round-trip time, in milliseconds. */
const MAX_ROUND_TRIP_MS = 500;
/** The weight of the latest step in the moving average. */
const STEP_WEIGHT = 1 / 4;
/** The weight of the latest ack. It is higher because there is at most one per second. */
const ROUND_TRIP_WEIGHT = 1 / 2;
/** The pause after a round, as a multiple of the measured delay. */
const PAUSES = 4;

/**
 * Tracks the average scheduling delay of this process and the round-trip time of its pings.
 *
 * When CPUs are overloaded, immediate gossip produces many small messages that overload the receivers
 * further. Acks wait in queues, members suspect each other, and that creates more gossip. The cycle never
 * ends on its own, so a node that measures delay gossips less often and in larger batches (ADR 42).
 */
export class LoadMonitor {
  #stepMs = 0;
  #roundTripMs = 0;

  /** Records that a step ran `lateMs` after it was due. */
  recordStep(lateMs: number): void {
    this.#stepMs += (Math.min(lateMs, WORST_STEP_MS) - this.#stepMs) * STEP_WEIGHT;
  }

  /** Records a ping's round-trip time, which includes the queueing on both nodes. */
  recordRoundTrip(roundTripMs: number): void {
    this.#roundTripMs += (Math.min(roundTripMs, MAX_ROUND_TRIP_MS) - this.#roundTripMs) * ROUND_TRIP_WEIGHT;
  }

  /** The extra wait before the next round, in milliseconds. It is at most two seconds. */
  get pauseMs(): number {
    return Math.max(this.#stepMs, this.#roundTripMs) * PAUSES;
  }
}
