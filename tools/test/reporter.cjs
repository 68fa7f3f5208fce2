// Prints mocha's "spec" report, and writes the counts, failures, skipped tests and time per file to a JSON file:
// dist/test-results.json, or the one given by `--reporter-option results=FILE`.
const { writeFileSync } = require("node:fs");
const { relative } = require("node:path");
const { reporters, Runner } = require("mocha");

const { EVENT_RUN_END, EVENT_SUITE_BEGIN, EVENT_SUITE_END, EVENT_TEST_FAIL, EVENT_TEST_PENDING } =
  Runner.constants;

/** The time allowed for open handles to close after the last test. */
const LINGER_MS = 30_000;

module.exports = class CountingReporter extends reporters.Spec {
  constructor(runner, options) {
    super(runner, options);
    const resultsFile = options?.reporterOption?.results ?? "dist/test-results.json";
    const failures = [];
    const skips = [];
    const seconds = {};
    let started = 0;
    runner.on(EVENT_TEST_FAIL, (test, error) => {
      failures.push({ title: test.fullTitle(), reason: String(error?.message ?? error).slice(0, 2000) });
    });
    runner.on(EVENT_TEST_PENDING, (test) => skips.push(test.fullTitle()));
    runner.on(EVENT_SUITE_BEGIN, (suite) => {
      if (suite.parent?.root) started = performance.now();
    });
    runner.on(EVENT_SUITE_END, (suite) => {
      if (!suite.parent?.root || suite.file === undefined) return;
      const file = relative(".", suite.file);
      seconds[file] = (seconds[file] ?? 0) + Math.round(performance.now() - started) / 1000;
    });
    runner.once(EVENT_RUN_END, () => {
      const { passes: passed, failures: failed, pending: skipped } = this.stats;
      const results = { passed, failed, skipped, failures, skips, seconds };
      writeFileSync(resultsFile, `${JSON.stringify(results)}\n`);
      // A leaked handle would otherwise block all later test runs.
      setTimeout(() => {
        console.error(
          `the tests have finished, but handles are still open: ${process.getActiveResourcesInfo()}`,
        );
        process.exit(1);
      }, LINGER_MS).unref();
    });
  }
};
