import type { Scenario } from "./scenarios.ts";
import type { FalsePositives } from "./false-positives.ts";
import type { Times } from "./times.ts";

/**
 * Returns one row per scenario: each variant's false positives with its reports in parentheses, then the reduction factor from
 * the first variant to the last.
 */
export function falsePositiveRows(
  scenarios: readonly Scenario[],
  cells: readonly (readonly FalsePositives[])[],
): readonly (readonly string[])[] {
  return scenarios.map(({ name }, at) => {
    const row = cells[at] ?? [];
    return [
      name,
      ...row.map(({ deaths, reports }) => `${deaths} (${reports})`),
      reduction(row[0]?.deaths ?? 0, row.at(-1)?.deaths ?? 0),
    ];
  });
}

/** Formats the reduction factor. If `guarded` is zero, only a lower bound is known. */
function reduction(plain: number, guarded: number): string {
  if (plain === 0) return "none at all";
  return guarded === 0 ? `more than ${plain}` : (plain / guarded).toFixed(1);
}

export function timeRows(
  sizes: readonly number[],
  times: readonly (readonly Times[])[],
): readonly (readonly string[])[] {
  return sizes.map((size, at) => {
    const row = times[at] ?? [];
    const of = (pick: (time: Times) => number): readonly string[] => {
      const sorted = row.map(pick).sort((left, right) => left - right);
      return [sorted[Math.floor(sorted.length / 2)] ?? NaN, sorted.at(-1) ?? NaN].map((ms) =>
        (ms / 1_000).toFixed(1),
      );
    };
    return [String(size), ...of(({ agreeMs }) => agreeMs), ...of(({ deathKnownMs }) => deathKnownMs)];
  });
}
