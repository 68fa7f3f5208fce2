import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { findTree } from "./tree.ts";

describe("slurm-database", () => {
  it("refuses a link in shared storage, and leaves its target unchanged", async function () {
    this.timeout(120_000);
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    await using stack = new AsyncDisposableStack();
    const directory = await mkdtemp(join(tmpdir(), "database-links-"));
    stack.defer(() => rm(directory, { recursive: true }));
    const { stdout } = await execa(join(import.meta.dirname, "database-links.sh"), [found.tree, directory]);
    expect(stdout.split("\n")).to.deep.equal([
      "/srv/cluster-os/system is a symbolic link; replace it with the directory",
      "exit 1",
      "/srv/cluster-os/system/slurm-accounting is a symbolic link; replace it with the directory",
      "exit 1",
      "/private root 755",
    ]);
  });
});
