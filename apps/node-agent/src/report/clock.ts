import type { Clock, Instant } from "@cluster-os/std";
import { evaluateClock, type ClockObserved } from "@cluster-os/time";

/** chrony polls its sources every 16 to 64 seconds. */
const QUERY_MS = 30_000;
/** Each query starts chronyc, so a synchronized clock is checked less often. */
const SYNCHRONIZED_QUERY_MS = 300_000;
/** A larger jump of the wall clock against the monotonic clock is a step. */
const STEP_MS = 500;

export interface ClockSource {
  readonly clock: (signal: AbortSignal) => Promise<ClockObserved>;
  /** Changes when chrony stops or restarts. */
  readonly chronyRun?: () => string | undefined;
}

interface Query {
  readonly at: Instant;
  readonly wallTime: number;
  readonly run: string | undefined;
  readonly result: ClockObserved;
  readonly reported: ClockObserved;
  /** Since when this run of chrony has had the same kind of source. */
  readonly since: Instant;
}

/** Caches chrony's state. A restart of chrony or a step of the clock ends the long period of a synchronized clock. */
export class ClockMonitor {
  readonly #source: ClockSource;
  readonly #clock: Clock;
  #last: Query | undefined;

  constructor(source: ClockSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  async observe(signal: AbortSignal): Promise<ClockObserved> {
    const last = this.#last;
    const current = {
      at: this.#clock.now(),
      wallTime: this.#clock.wallTime(),
      run: this.#source.chronyRun?.(),
    };
    if (last) {
      const ageMs = current.at - last.at;
      const isSteady =
        isSettled(last) &&
        current.run === last.run &&
        Math.abs(current.wallTime - last.wallTime - ageMs) < STEP_MS;
      if (ageMs <= (isSteady ? SYNCHRONIZED_QUERY_MS : QUERY_MS)) return last.reported;
    }
    const result = await this.#source.clock(signal);
    // A chrony that restarts loses its source for some seconds, so only the second such result in a row is reported.
    const reported = last && sourceRank(result) < sourceRank(last.result) ? last.result : result;
    const isSame = last && last.run === current.run && sourceRank(last.result) === sourceRank(result);
    this.#last = { ...current, result, reported, since: isSame ? last.since : current.at };
    return reported;
  }
}

/** A server uses its own clock until chrony trusts a source, which can take a few polls. */
function isSettled({ result, at, since }: Query): boolean {
  if (result.tracking?.isOwnClock) return at - since >= SYNCHRONIZED_QUERY_MS;
  return evaluateClock(result).status === "True";
}

/** Orders results from no source, through the node's own clock, to another machine. */
function sourceRank({ tracking }: ClockObserved): number {
  if (tracking?.source !== undefined) return 2;
  return tracking?.isOwnClock ? 1 : 0;
}
