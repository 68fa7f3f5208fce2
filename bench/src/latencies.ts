/** Returns the nearest-rank percentile of sorted values, with `share` from 0 to 1. Returns NaN if there are none. */
export function percentile(sorted: readonly number[], share: number): number {
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN;
}

/** The start of an operation and the time at which its effect was observed, in milliseconds on the same clock. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/**
 * Formats the table cells for a set of spans: count, seconds from the first start to the last end, rate per second, and the p50,
 * p99 and maximum durations in milliseconds.
 */
export function latencyCells(spans: readonly Span[]): readonly string[] {
  const durations = spans.map(({ from, to }) => to - from).sort((left, right) => left - right);
  const firstStart = spans.reduce((least, { from }) => Math.min(least, from), Number.POSITIVE_INFINITY);
  const lastEnd = spans.reduce((most, { to }) => Math.max(most, to), Number.NEGATIVE_INFINITY);
  const seconds = (lastEnd - firstStart) / 1000;
  const longest = durations.at(-1) ?? Number.NaN;
  return [
    String(spans.length),
    seconds.toFixed(1),
    (spans.length / seconds).toFixed(0),
    ...[percentile(durations, 0.5), percentile(durations, 0.99), longest].map((ms) => ms.toFixed(0)),
  ];
}
