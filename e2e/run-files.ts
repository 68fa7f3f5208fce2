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
    const { status } = spawnSync(process.execPath, [MOCHA, file, ...options], { cwd, stdio });
    const own = existsSync(resultsFile)
      ? (JSON.parse(readFileSync(resultsFile, "utf8")) as Results)
      : undefined;
    if (own) results.push(own);
    // mocha fails if it has no test, but --grep may select tests in only some of the files.
    if (status !== 0 && !(own && isEmpty(own))) exitCode = 1;
  }
  if (results.length === 0) return 1;
  const total = results.reduce(add);
  writeFileSync(resultsFile, `${JSON.stringify(total)}\n`);
  return isEmpty(total) ? 1 : exitCode;
}

function isEmpty({ passed, failed, skipped }: Results): boolean {
  return passed + failed + skipped === 0;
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
