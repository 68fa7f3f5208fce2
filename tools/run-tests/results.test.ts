import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { UsageError } from "./plan.ts";
import { TESTED_PAGE } from "./results-table.ts";
import { readResults, readSource, recordResult, RESULTS_FILE } from "./results.ts";
import { dueChecks, type Result } from "./schedule.ts";
import { root as repository } from "./workspace.ts";

describe("recorded results", () => {
  let root: string;
  const read = (file: string): string => readFileSync(join(root, file), "utf8");
  const git = (...args: string[]): Promise<unknown> =>
    execa(
      "git",
      ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgSign=false", ...args],
      { cwd: root },
    );

  function write(file: string, text: string): void {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }

  async function commit(): Promise<void> {
    await git("add", "--all");
    await git("commit", "--message=test");
  }

  async function record(name: string, more: Partial<Result> = {}): Promise<void> {
    const counts = { passed: 2, failed: 0, skipped: 0, minutes: 7, finishedAt: "2027-01-02T03:04:05Z" };
    recordResult(root, { name, ...counts, ...(await readSource(root)), ...more });
  }

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "results-"));
    write("package.json", '{ "version": "2.0.0" }');
    write(TESTED_PAGE, readFileSync(join(repository, TESTED_PAGE), "utf8"));
    for (const name of ["one", "two", "three"]) write(`e2e/scenarios/a/${name}.test.ts`, "");
    await git("init");
    await commit();
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("stay current when they are committed and cloned, but not after an edit", async () => {
    const isDue = async (checkout: string): Promise<boolean> =>
      dueChecks(
        [{ name: "a/one", minutes: 1, diskGib: 1, needs: [] }],
        readResults(checkout),
        (await readSource(checkout)).digest,
      ).length > 0;
    expect(await isDue(root)).to.equal(true);
    await record("a/one");
    expect((await readSource(root)).commit).to.match(/^[0-9a-f]{8}$/);
    await commit();
    await git("clone", ".", ".git/clone");
    expect(await isDue(join(root, ".git/clone"))).to.equal(false);
    write("e2e/scenarios/a/one.test.ts", "edited");
    expect(await isDue(root)).to.equal(true);
    expect((await readSource(root)).commit).to.match(/-dirty$/);
  });

  it("appear in the manual, the latest for each driver, beside the scenarios without a run on this version", async () => {
    await record("a/one", { driver: "uml" });
    await record("a/one", { driver: "nspawn", commit: "b" });
    await record("a/one", { driver: "uml", commit: "c", failed: 1, skipped: 3 });
    await record("a/two", { version: "1.0.0", commit: "a" });
    await record("a/removed");
    expect(read(TESTED_PAGE).match(/^.*`a\/.*/gm)).to.deep.equal([
      "| `a/one` | nspawn | 2 passed | 7 | 2.0.0 | `b` | 2027-01-02 |",
      "| `a/one` | uml | **1 failed**, 2 passed, 3 skipped | 7 | 2.0.0 | `c` | 2027-01-02 |",
      "| `a/two` | none | 2 passed | 7 | 1.0.0 | `a` | 2027-01-02 |",
      "- `a/three`, `a/two`",
    ]);
  });

  for (const text of ["<<<<<<< HEAD", "{}", "[{}]"])
    it(`do not replace a file that contains ${text}`, async () => {
      write(RESULTS_FILE, text);
      expect(await record("a/one").catch((error: unknown) => error)).to.be.instanceOf(UsageError);
      expect(read(RESULTS_FILE)).to.equal(text);
    });
});
