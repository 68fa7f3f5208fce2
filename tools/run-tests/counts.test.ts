import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { countsOf, exitCodeOf, ONE_PASSED, readCounts, sum, summaryLine } from "./counts.ts";

describe("counts of test runs", () => {
  let directory = "";
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "cluster-os-counts-"))));
  afterEach(() => rmSync(directory, { recursive: true }));

  const results = (name: string, content: string): string => {
    const path = join(directory, name);
    writeFileSync(path, content);
    return path;
  };
  const json = (fields: object) =>
    JSON.stringify({ passed: 0, failed: 0, failures: [], skips: [], ...fields });

  const cases = [
    {
      name: "what the reporter wrote",
      content: json({ passed: 3, failed: 1, skips: ["a"] }),
      expected: [3, 1, 1],
    },
    { name: "nothing ran", content: json({ skips: ["a", "b"] }), expected: [0, 1, 2] },
    { name: "cut short by a crash", content: '{"passed":3,', expected: [0, 1, 0] },
    { name: "not counts at all", content: '{"passed":"3"}', expected: [0, 1, 0] },
    {
      name: "counts that hide their skips",
      content: '{"passed":3,"failed":0,"skipped":2}',
      expected: [0, 1, 0],
    },
  ];
  for (const { name, content, expected } of cases) {
    it(name, () => {
      const { passed, failed, skips } = readCounts(results("one.json", content));
      expect([passed, failed, skips.length]).to.deep.equal(expected);
    });
  }

  it("no results file is a failure that names the file", () => {
    const counts = readCounts(join(directory, "none.json"));
    expect(counts).to.include({ passed: 0, failed: 1 });
    expect(counts.failures.join()).to.include("none.json");
  });

  it("adds up, and counts a non-zero exit code as a failure", () => {
    const files = [results("a.json", json({ passed: 2 })), results("b.json", json({ passed: 5 }))];
    expect(countsOf(files, 0)).to.include({ passed: 7, failed: 0 });
    expect(countsOf(files, 1)).to.include({ passed: 7, failed: 1 });
  });

  it("lists each failure and its reason on one line", () => {
    const failures = [{ title: "mesh drops peers", reason: "it ended with 1:\n  why\n\n" }];
    const file = results("a.json", json({ passed: 2, failed: 1, failures }));
    expect(sum([readCounts(file)]).failures).to.deep.equal(["mesh drops peers: it ended with 1: | why"]);
  });

  it("ends with a summary line, and status 0 only if a test passed and none failed", () => {
    expect(summaryLine({ ...ONE_PASSED, passed: 12, skips: ["a"] })).to.equal(
      "12 passed, 0 failed, 1 skipped",
    );
    expect(exitCodeOf({ ...ONE_PASSED, passed: 12 })).to.equal(0);
    expect(exitCodeOf({ ...ONE_PASSED, passed: 12, failed: 1 })).to.equal(1);
    expect(exitCodeOf({ ...ONE_PASSED, passed: 0 })).to.equal(1);
  });
});
