/**
 * A monotonic time in milliseconds since an arbitrary origin. Only differences are meaningful, so instants
 * are compared but never printed.
 */
export type Instant = number;

/** The time source for drivers and apps. Pure cores have no clock and take `now` as an argument. */
export interface Clock {
  /** Monotonic milliseconds. Never steps back, even when the wall clock is set. */
  now(): Instant;
  /** Wall-clock time in Unix milliseconds, for display and for certificates. */
  wallTime(): number;
}
