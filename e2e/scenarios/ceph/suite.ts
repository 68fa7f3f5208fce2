import { mkdtempDisposable } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { MINUTE_MS } from "../../support/scenario.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");

/** Adds a test that runs a suite of apps/storage-agent/test/real-ceph. */
export function describeSuite(suite: string): void {
  describe("storage-agent with Debian's Ceph, without a lab", () => {
    it(`passes the suite ${suite}`, async () => {
      const { stdout: tree } = await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"]);
      // /tmp may be in memory, and the OSDs take gigabytes.
      await using directory = await mkdtempDisposable("/var/tmp/cluster-os-ceph-");
      await execa(join(REPOSITORY, "apps/storage-agent/test/real-ceph/run.sh"), [tree, directory.path], {
        // make exports its own ONLY, which would select no test.
        env: { SUITE: suite, ONLY: "" },
        stdio: ["ignore", "inherit", "inherit"],
        timeout: 90 * MINUTE_MS,
        killSignal: "SIGKILL",
      });
    }).timeout(0);
  });
}
