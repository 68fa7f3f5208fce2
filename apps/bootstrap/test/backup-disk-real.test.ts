import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const REPOSITORY = join(import.meta.dirname, "../../..");

describe("the backup disk, with real restic and rest-server", function () {
  this.timeout(600_000);

  it("is served, and can be stopped, while its packs are scanned; restic waits for a pack of another owner", async function () {
    const { stdout: tree } = await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"]);
    if (process.getuid?.() !== 0 || !existsSync(tree) || !existsSync("/dev/loop-control")) {
      console.log("      skipped: needs root, loop devices, and a tree of tools/root-tree/build.sh");
      return this.skip();
    }
    const { stdout } = await execa(
      join(import.meta.dirname, "backup-disk.sh"),
      [tree, join(REPOSITORY, "infra/systemd/libexec/backup-disk")],
      { timeout: 500_000, killSignal: "SIGKILL" },
    );
    expect(stdout.split("\n")).to.deep.equal(["unmounted", "thesis", "unmounted"]);
  });
});
