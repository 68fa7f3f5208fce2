import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

describe("slurm-database, while another node holds the lock", () => {
  it("requests its eviction only beside slurmctld, and never that of itself or of a former holder", async function () {
    this.timeout(60_000);
    await using directory = await mkdtempDisposable(join(tmpdir(), "database-lock-"));
    const { stdout } = await execa(join(import.meta.dirname, "database-lock.sh"), [directory.path]);
    expect(stdout.split("\n")).to.deep.equal(["client41", "none", "none", "none"]);
  });
});
