import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { exitCodeOf, ONE_PASSED, readCounts } from "./counts.ts";
import { report } from "./report.ts";
import { failUnexpectedSkips } from "./skips.ts";
import { root } from "./workspace.ts";

const K3S = "the real k3s binary was NOT run: set K3S_BINARY to its path";
const VM = "emulated machines as a Kubernetes cluster form it";

describe("skipped tests", () => {
  it("reach the results file, however they were skipped", async () => {
    const directory = mkdtempSync(join(tmpdir(), "cluster-os-skips-"));
    try {
      writeFileSync(
        join(directory, "one.test.ts"),
        `it("runs", () => {});
         it("has no body");
         it("skips itself", function () { this.skip(); });
         describe("a hook skips", () => {
           before(function () { this.skip(); });
           it("a test", () => {});
           describe("a suite with", () => it("a test", () => {}));
         });`,
      );
      const args = ["--reporter-option", "results=counts.json", "one.test.ts"];
      await execa(process.execPath, [join(root, "tools/test/mocha.ts"), ...args], { cwd: directory });
      expect(readCounts(join(directory, "counts.json"))).to.deep.equal({
        ...ONE_PASSED,
        skips: ["has no body", "skips itself", "a hook skips a test", "a hook skips a suite with a test"],
      });
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  const cases = [
    { stage: "unit", test: K3S, exitCode: 0 },
    {
      stage: "unit",
      test: "a suite is not tested here: this host's kernel has no WireGuard",
      exitCode: 0,
    },
    { stage: "unit", test: "a suite is not tested here: it creates a network namespace", exitCode: 1 },
    { stage: "vm", test: VM, exitCode: 0 },
    { stage: "smoke", test: VM, exitCode: 1 },
  ];
  for (const { stage, test, exitCode } of cases) {
    it(`in CI, stage ${stage}, "${test}" gives exit code ${exitCode}`, () => {
      const counts = failUnexpectedSkips(stage, { ...ONE_PASSED, skips: [test] });
      expect(exitCodeOf(counts)).to.equal(exitCode);
      expect(counts.failed + counts.skips.length).to.equal(1);
    });
  }

  it("are listed before the table of times, and counted in the last line", () => {
    const results = [
      { name: "lint", counts: ONE_PASSED, seconds: 61.2 },
      { name: "unit", counts: { ...ONE_PASSED, skips: [K3S, "a real server responds"] }, seconds: 200 },
    ];
    expect(report(results, 201)).to.deep.equal([
      `skipped: ${K3S} (k3s is not in a package registry; set K3S_BINARY to run this test)`,
      "skipped: a real server responds (this would fail in CI)",
      "",
      "lint      61 s   1 passed, 0 failed, 0 skipped",
      "unit     200 s   1 passed, 0 failed, 2 skipped",
      "total    201 s",
      "2 passed, 0 failed, 2 skipped",
    ]);
  });
});
