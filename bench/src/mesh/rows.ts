import type { Transport } from "./transports.ts";

/** One transfer as measured by the receiver, with its CPU cost on the host. */
export interface Transfer {
  readonly transport: Transport;
  readonly bytes: number;
  readonly ms: number;
  /** The busy time of all CPUs during the transfer, including sender and receiver, in milliseconds. */
  readonly busyMs: number;
  /** The mean round-trip time of a few hundred pings on the idle link, in microseconds. */
  readonly roundTripUs: number;
}

/** Megabits per second. */
export function rateOf({ bytes, ms }: Pick<Transfer, "bytes" | "ms">): number {
  return (bytes * 8) / (ms * 1000);
}

/** Returns one row per transport, in the order of first measurement. */
export function transportRows(transfers: readonly Transfer[]): readonly (readonly string[])[] {
  const groups = Map.groupBy(transfers, ({ transport }) => transport);
  const [first] = groups.values();
  const plain = median((first ?? []).map(rateOf));
  return [...groups].map(([{ name }, group]) => {
    const sorted = group.map(rateOf).sort((left, right) => left - right);
    const middle = median(sorted);
    return [
      name,
      middle.toFixed(0),
      `${sorted[0]?.toFixed(0)} - ${sorted.at(-1)?.toFixed(0)}`,
      ((100 * middle) / plain).toFixed(0),
      median(group.map(({ busyMs, bytes }) => busyMs / 1000 / (bytes / 1e9))).toFixed(1),
      median(group.map(({ roundTripUs }) => roundTripUs)).toFixed(0),
    ];
  });
}

/** Returns NaN for an empty list. */
function median(values: readonly number[]): number {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? NaN;
  return ((sorted[sorted.length % 2 === 0 ? middle - 1 : middle] ?? NaN) + upper) / 2;
}
