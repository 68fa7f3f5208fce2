import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const MOCHA = join(import.meta.dirname, "../../../node_modules/mocha/bin/mocha.js");
const UNSHARE = ["--mount", "--propagation", "private", "--pid", "--fork", "--kill-child", "--mount-proc"];

describe("homes and directories, with real mounts in private namespaces", function () {
  this.timeout(600_000);

  before(async function () {
    const probe = await execa("unshare", [...UNSHARE, "sh", "-c", "rsync --version && getfattr --version"], {
      reject: false,
    });
    if (!probe.failed) return;
    console.log("      skipped: needs root, rsync and attr");
    this.skip();
  });

  for (const suite of ["directories", "switch", "binds", "probe"]) {
    it(`passes home/${suite}.suite.ts`, async () => {
      const file = join(import.meta.dirname, `home/${suite}.suite.ts`);
      const mocha = [
        process.execPath,
        "--conditions=@cluster-os/source",
        MOCHA,
        "--no-config",
        "--exit",
        "--timeout",
        "120000",
        file,
      ];
      const { exitCode, all } = await execa("unshare", [...UNSHARE, ...mocha], { reject: false, all: true });
      expect(exitCode, all).to.equal(0);
      expect(all).to.match(/[1-9]\d* passing/);
    });
  }
});
