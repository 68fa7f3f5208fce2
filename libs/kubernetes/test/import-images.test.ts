import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const REPOSITORY = join(import.meta.dirname, "../../..");

describe("import-images with a real containerd", () => {
  it("unpacks an import again that a power cut interrupted, once, and keeps the leases of pods", async function () {
    this.timeout(120_000);
    const { stdout: tree } = await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"]);
    if (process.getuid?.() !== 0 || !existsSync(tree)) {
      console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
      return this.skip();
    }
    const { stdout } = await execa(
      join(import.meta.dirname, "interrupted-import.sh"),
      [tree, join(REPOSITORY, "infra/systemd/libexec/import-images")],
      { timeout: 100_000, killSignal: "SIGKILL" },
    );
    expect(stdout).to.equal("discarded an interrupted import\nimported test.tar\nintact\nleases: pod");
  });
});
