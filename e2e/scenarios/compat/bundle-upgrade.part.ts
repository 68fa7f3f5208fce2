import type { ExecResult, Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { jobState, submit } from "../../support/slurm.ts";
import { becomeWell, rolesOf } from "../../support/well.ts";
import { testBundle } from "./test-bundle.ts";

const BUNDLE = "/var/tmp/test.bundle";
const SHOW_VERSION = ["dpkg-query", "--show", "--showformat=${Version}", "cluster-os"];
/** The Kubernetes package is large, and does not depend on the others' version. */
const LIST_PACKAGES = "dpkg-query --list 'cluster-os*' | awk '/^ii/ && $2 !~ /kubernetes|k3s/ { print $2 }'";

/** For any healthy cluster. It ends with the checkout's packages under a higher version. */
export function describeBundleUpgrade(lab: Lab): void {
  describe("cluster-os upgrade BUNDLE (disruptive)", function () {
    this.timeout(20 * MINUTE_MS);
    let server: Machine;
    let names: readonly string[];
    let job = "";

    const onAll = async (command: readonly string[]) =>
      Promise.all((await lab.machines()).map((machine) => machine.run(command)));
    const nextVersion = async (): Promise<string> =>
      `${await server.run(SHOW_VERSION)}+1`.replace(/\+(.*)\+/, "+$1.");
    const upgrade = async (bundle: Buffer, ...options: readonly string[]): Promise<ExecResult> => {
      await server.run(["dd", `of=${BUNDLE}`, "bs=1M", "status=none"], { stdin: bundle });
      return server.exec(["cluster-os", "upgrade", BUNDLE, ...options]);
    };

    before(async () => {
      server = (await rolesOf(lab)).servers[0] ?? expect.fail("no server");
      names = (await server.run(["sh", "-c", LIST_PACKAGES])).trim().split("\n");
      job = await submit(server, "--no-requeue", "--output=/dev/null", "--wrap=sleep 3600");
      await timed("a running job", async () => (await jobState(server, job)) === "RUNNING");
    });

    after(async () => {
      await server.exec(["sh", "-c", `scancel ${job}; cluster-os upgrade cancel; rm -f ${BUNDLE}`]);
    });

    async function expectUndisturbed(): Promise<void> {
      await becomeWell(lab);
      await timed("the job still runs", async () => (await jobState(server, job)) === "RUNNING");
    }

    it("refuses a truncated bundle, and then installs the whole one on every node under a running job", async () => {
      const [before, version] = [await onAll(SHOW_VERSION), await nextVersion()];
      const bundle = await testBundle(names, version);
      const refused = await upgrade(bundle.subarray(0, 2 ** 20));
      expect(refused.exitCode).to.equal(1);
      expect(refused.stdout + refused.stderr).to.contain("truncated");
      expect(await onAll(SHOW_VERSION)).to.deep.equal(before);

      const { exitCode, stdout, stderr } = await upgrade(bundle);
      expect(exitCode, stdout + stderr).to.equal(0);
      expect(await onAll(SHOW_VERSION)).to.deep.equal(before.map(() => version));
      await expectUndisturbed();
    });

    it("rolls a broken build back on the first node, and stops", async () => {
      const [before, version] = [await onAll(SHOW_VERSION), await nextVersion()];
      const { exitCode, stdout, stderr } = await upgrade(
        await testBundle(names, version, true),
        "--timeout",
        "90",
      );
      expect(exitCode, stdout + stderr).to.equal(1);
      expect((stdout + stderr).replaceAll(/\s+/g, " ")).to.contain("not healthy within 90 s");
      expect(await onAll(SHOW_VERSION)).to.deep.equal(before);
      const attempts = await onAll(["sh", "-c", "cat /var/lib/cluster-os/upgrade-attempt-1/phase || true"]);
      expect(attempts.filter((phase) => phase.trim() === "failed")).to.have.length(1);
      await expectUndisturbed();
    });
  });
}
