import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { runFiles } from "../run-files.ts";

describe("running several scenario files", function () {
  this.timeout(120_000);

  it("runs a scenario with bail after another one has failed or crashed, and counts all tests", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "scenarios-"));
    const files = {
      "fails.test.ts": `describe("a", () => it("fails", () => { throw new Error("wrong"); }));`,
      "crashes.test.ts": "process.exit(3);",
      "bails.test.ts": `describe("b", function () { this.bail(true); it("passes", () => {}); it("waits"); });`,
    };
    for (const [name, text] of Object.entries(files)) await writeFile(join(directory.path, name), text);

    expect(runFiles(Object.keys(files), [], directory.path, "ignore")).to.equal(1);
    const results = await readFile(join(directory.path, "dist/test-results.json"), "utf8");
    expect(JSON.parse(results)).to.deep.include({
      passed: 1,
      failed: 1,
      failures: [{ title: "a fails", reason: "wrong" }],
      skips: ["b waits"],
    });
  });

  it("fails if --grep selects no test in any file, but not if it selects one", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "scenarios-"));
    const files = ["one.test.ts", "two.test.ts"];
    for (const name of files) await writeFile(join(directory.path, name), `it("${name}", () => {});`);
    const run = (pattern: string) => runFiles(files, ["--grep", pattern], directory.path, "ignore");
    expect([run("two"), run("three")]).to.deep.equal([0, 1]);
  });
});
