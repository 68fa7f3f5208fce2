import { sum, summaryLine, type Counts } from "./counts.ts";
import { reasonForSkip } from "./skips.ts";

export interface StageResult {
  readonly name: string;
  readonly counts: Counts;
  readonly seconds: number;
}

/** The end of the output: skips, failures, the table of stage times, and the summary as the last line. */
export function report(results: readonly StageResult[], totalSeconds: number): readonly string[] {
  const total = sum(results.map(({ counts }) => counts));
  const width = Math.max("total".length, ...results.map(({ name }) => name.length));
  const row = (name: string, seconds: number): string =>
    `${name.padEnd(width)}${`${seconds.toFixed(0)} s`.padStart(9)}`;
  return [
    ...results.flatMap(({ name, counts }) =>
      counts.skips.map(
        (test) => `skipped: ${test} (${reasonForSkip(name, test) ?? "this would fail in CI"})`,
      ),
    ),
    ...total.failures.map((failure) => `failed: ${failure}`),
    "",
    ...results.map(({ name, counts, seconds }) => `${row(name, seconds)}   ${summaryLine(counts)}`),
    row("total", totalSeconds),
    summaryLine(total),
  ];
}
