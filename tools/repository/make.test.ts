import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

describe("make", () => {
  it("does not force colors on the programs that it runs, even under Nx", async () => {
    const recipe = 'show: ; @echo "$${FORCE_COLOR-unset}"';
    const { stdout } = await execa("make", ["--silent", "--eval", recipe, "show"], {
      cwd: join(import.meta.dirname, "../.."),
      env: { MAKEFLAGS: "", FORCE_COLOR: "true" },
    });
    expect(stdout).to.equal("unset");
  });
});
