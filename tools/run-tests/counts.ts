import { existsSync, readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";

/** The outcome of a test run, or of several. */
export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** The full title of each skipped test. */
  readonly skips: readonly string[];
  /** One line for each failure whose reason is known. */
  readonly failures: readonly string[];
}

export const ONE_PASSED: Counts = { passed: 1, failed: 0, skips: [], failures: [] };

/** A failure that is not a test's: a check, a build, or a run that crashed. */
export function oneFailed(reason: string): Counts {
  return { passed: 0, failed: 1, skips: [], failures: [onOneLine(reason)] };
}

export function sum(counts: readonly Counts[]): Counts {
  return {
    passed: counts.reduce((total, { passed }) => total + passed, 0),
    failed: counts.reduce((total, { failed }) => total + failed, 0),
    skips: counts.flatMap(({ skips }) => skips),
    failures: counts.flatMap(({ failures }) => failures),
  };
}

/** Reads what tools/test/reporter.cjs wrote. A run that left no results, or ran no test, counts as a failure. */
export function readCounts(resultsFile: string): Counts {
  const counts = existsSync(resultsFile) ? parseCounts(readFileSync(resultsFile, "utf8")) : undefined;
  if (counts === undefined)
    return oneFailed(`${resultsFile} is missing or damaged: the tests did not finish`);
  return counts.passed + counts.failed === 0
    ? sum([counts, oneFailed(`${resultsFile}: no test ran`)])
    : counts;
}

/** Whether the run finished without selecting a test. */
export function isEmptyRun(resultsFile: string): boolean {
  return (
    existsSync(resultsFile) && isDeepStrictEqual(parseCounts(readFileSync(resultsFile, "utf8")), sum([]))
  );
}

/** The counts of all test runs of one command. A non-zero exit code is a failure even if every test passed. */
export function countsOf(resultsFiles: readonly string[], exitCode: number): Counts {
  const total = sum(resultsFiles.map(readCounts));
  if (exitCode === 0 || total.failed > 0) return total;
  return sum([total, oneFailed(`no test failed, but the test command exited with ${exitCode}`)]);
}

/** The last line of `make test`. */
export function summaryLine({ passed, failed, skips }: Counts): string {
  return `${passed} passed, ${failed} failed, ${skips.length} skipped`;
}

/** Zero only if something passed and nothing failed. */
export function exitCodeOf({ passed, failed }: Counts): number {
  return failed === 0 && passed > 0 ? 0 : 1;
}

interface Failure {
  readonly title: string;
  readonly reason: string;
}

function parseCounts(text: string): Counts | undefined {
  const { passed, failed, failures, skips } = parseJson(text) ?? {};
  if (typeof passed !== "number" || typeof failed !== "number") return undefined;
  if (!Array.isArray(failures) || !Array.isArray(skips)) return undefined;
  return {
    passed,
    failed,
    skips: skips.map(String),
    failures: (failures as readonly Failure[]).map(({ title, reason }) => `${title}: ${onOneLine(reason)}`),
  };
}

/** The first line of a reason often gives only an exit code, so all lines are kept. */
function onOneLine(reason: string): string {
  const lines = reason.split("\n").map((line) => line.trim());
  return lines.filter((line) => line !== "").join(" | ");
}

function parseJson(text: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch {
    // A crash can leave a truncated file.
    return undefined;
  }
}
