import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

describe("a build step", () => {
  let logs = "";
  beforeEach(() => void (logs = mkdtempSync(join(tmpdir(), "cluster-os-step-"))));
  afterEach(() => rmSync(logs, { recursive: true }));

  const step = (command: string) => {
    const script = 'set -euo pipefail; . "$0"; step one "Doing it" sh -c "$1"';
    return execa("bash", ["--norc", "-c", script, join(import.meta.dirname, "lib.sh"), command], {
      env: { CLUSTER_OS_LOGS: logs },
      reject: false,
    });
  };

  it("that takes a while prints one line with its time, and logs its output", async () => {
    const { exitCode, stdout, stderr } = await step("echo out; echo err >&2; sleep 6");
    expect({ exitCode, stderr }).to.deep.equal({ exitCode: 0, stderr: "" });
    expect(stdout).to.match(/^Doing it \.\.\. \d+ s$/);
    expect(readFileSync(join(logs, "one.log"), "utf8")).to.equal("out\nerr\n");
  });

  it("that ends at once prints nothing, and does not run the caller's EXIT trap", async () => {
    const script = '. "$0"; trap "echo exit" EXIT; for _ in {1..50}; do step one "Doing it" true; done';
    const { all } = await execa("bash", ["--norc", "-euc", script, join(import.meta.dirname, "lib.sh")], {
      env: { CLUSTER_OS_LOGS: logs },
      all: true,
    });
    expect(all).to.equal("exit");
  });

  it("that fails passes on its exit code and shows the end of its log", async () => {
    const { exitCode, stdout, stderr } = await step("seq 1001 1100; exit 7");
    expect(exitCode).to.equal(7);
    expect(stdout).to.match(/^Doing it \.\.\. failed after \d+ s$/);
    expect(stderr).to.include("    1100").and.include(join(logs, "one.log"));
    expect(stderr).not.to.include("    1001");
  });
});
