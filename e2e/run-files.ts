import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const MOCHA = join(import.meta.dirname, "../tools/test/mocha.ts");

/** What tools/test/reporter.cjs writes. */
interface Results {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly failures: readonly unknown[];
  readonly skips: readonly string[];
  readonly seconds: Readonly<Record<string, number>>;
}

/**
 * Runs each file in a mocha process of its own, adds up their results in `cwd`/dist/test-results.json, and returns an exit code. In one
 * process, a failure in an earlier file would make mocha leave out every suite with `bail`, without counting it as skipped.
 */
export function runFiles(
  files: readonly string[],
  options: readonly string[],
  cwd: string,
  stdio: "inherit" | "ignore" = "inherit",
): number {
  const resultsFile = join(cwd, "dist/test-results.json");
  const results: Results[] = [];
  let exitCode = 0;
  for (const file of files) {
    rmSync(resultsFile, { force: true });
    // --grep may select tests in only some of the files.
    const { status } = spawnSync(process.execPath, [MOCHA, file, "--no-fail-zero", ...options], {
      cwd,
      stdio,
    });
    if (status !== 0) exitCode = 1;
    if (existsSync(resultsFile)) results.push(JSON.parse(readFileSync(resultsFile, "utf8")) as Results);
  }
  if (results.length === 0) return 1;
  const total = results.reduce(add);
  writeFileSync(resultsFile, `${JSON.stringify(total)}\n`);
  return total.passed + total.skipped === 0 ? 1 : exitCode;
}

function add(left: Results, right: Results): Results {
  return {
    passed: left.passed + right.passed,
    failed: left.failed + right.failed,
    skipped: left.skipped + right.skipped,
    failures: [...left.failures, ...right.failures],
    skips: [...left.skips, ...right.skips],
    seconds: { ...left.seconds, ...right.seconds },
  };
}
