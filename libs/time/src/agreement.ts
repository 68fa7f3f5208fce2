/** One reading of another node's clock in Unix milliseconds: the local request and response times, and the remote time. */
export interface ClockReading {
  readonly askedAt: number;
  readonly answeredAt: number;
  readonly theirs: number;
}

/**
 * The largest clock skew at which nodes may issue certificates, in milliseconds. A certificate is valid from the time on its
 * issuer's clock, so a larger skew must be corrected first. chrony needs only seconds, as it steps any offset above one second.
 */
export const LARGEST_SKEW_MS = 10_000;

/** Returns how far this clock is ahead of the other in milliseconds, at the midpoint of the exchange (as NTP does, RFC 5905). */
export function clockOffset({ askedAt, answeredAt, theirs }: ClockReading): number {
  return Math.round((askedAt + answeredAt) / 2 - theirs);
}

/** Returns whether nodes at these offsets from this one may issue certificates for each other, and the largest offset. */
export function agreement(offsetsMs: readonly number[]): {
  readonly isClose: boolean;
  readonly worstMs: number;
} {
  const worstMs = offsetsMs.reduce((worst, each) => (Math.abs(each) > Math.abs(worst) ? each : worst), 0);
  return { isClose: Math.abs(worstMs) <= LARGEST_SKEW_MS, worstMs };
}
