import type { IdleUsage } from "./group.ts";

/** The results of one implementation at one group size. */
export interface GossipResult {
  readonly name: string;
  readonly size: number;
  /** Milliseconds, one for each run. */
  readonly agreeMs: readonly number[];
  readonly deathKnownMs: readonly number[];
  readonly rest: IdleUsage;
}

export const TIME_HEADERS = [
  "members (1)",
  "",
  "convergence: median (s)",
  "longest (s)",
  "failure detected by all: median (s)",
  "longest (s)",
];

export const COST_HEADERS = ["members (1)", "", "sent (B/s)", "CPU (% of a core)", "PSS (MiB)", "RSS (MiB)"];

export function timeRows(results: readonly GossipResult[]): readonly (readonly string[])[] {
  return results.map(({ name, size, agreeMs, deathKnownMs }) => [
    String(size),
    name,
    ...[agreeMs, deathKnownMs].flatMap((all) =>
      [median(all), Math.max(...all)].map((ms) => (ms / 1_000).toFixed(2)),
    ),
  ]);
}

/** Returns the idle cost per member. */
export function costRows(results: readonly GossipResult[]): readonly (readonly string[])[] {
  return results.map(({ name, size, rest: { seconds, before, after, sent } }) => [
    String(size),
    name,
    (sent / size / seconds).toFixed(0),
    // A tick is 10 ms.
    ((after.ticks - before.ticks) / size / seconds).toFixed(2),
    (after.pssKib / 1_024 / size).toFixed(1),
    (after.rssKib / 1_024 / size).toFixed(1),
  ]);
}

function median(all: readonly number[]): number {
  const sorted = [...all].sort((left, right) => left - right);
  const [low, high] = [sorted[Math.floor((sorted.length - 1) / 2)], sorted[Math.floor(sorted.length / 2)]];
  return ((low ?? NaN) + (high ?? NaN)) / 2;
}
