import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { jobState, submit, waitForIdle } from "../../support/slurm.ts";
import { waitUntilHealthy, rolesOf } from "../../support/health.ts";
import { ATTEMPT, printAttempts } from "./rollout.ts";
import { testBundle } from "./test-bundle.ts";

const BUNDLE = "/var/tmp/test.bundle";
const JOB_NAME = "bundle-upgrade";
const SHOW_VERSION = ["dpkg-query", "--show", "--showformat=${Version}", "cluster-os"];
/** The Kubernetes package is large, and does not depend on the others' version. */
const LIST_PACKAGES = "dpkg-query --list 'cluster-os*' | awk '/^ii/ && $2 !~ /kubernetes|k3s/ { print $2 }'";
const CLEAN_UP = `scancel --name=${JOB_NAME}; cluster-os upgrade cancel; rm -f ${BUNDLE}`;
/** The command has no timeout. Killing it before the test's timeout keeps its output. */
const COMMAND_MINUTES = 18;

/** Runs on any healthy cluster with idle nodes, and leaves the checkout's packages installed under a higher version. */
export function describeBundleUpgrade(lab: Lab): void {
  describe("cluster-os upgrade BUNDLE (disruptive)", function () {
    this.timeout((COMMAND_MINUTES + 10) * MINUTE_MS);
    let server: Machine;
    let names: readonly string[];
    let job = "";

    const onAll = async (command: readonly string[]) =>
      Promise.all((await lab.machines()).map((machine) => machine.run(command)));
    /** Higher than whatever an earlier run left on any node. */
    const nextVersion = async (): Promise<string> =>
      `${(await server.run(SHOW_VERSION)).replace(/\+.*/, "")}+${Date.now()}`;
    const copy = (bundle: Buffer) =>
      server.run(["dd", `of=${BUNDLE}`, "bs=1M", "status=none"], { stdin: bundle });

    /** Runs the command, and returns its output as one line. */
    async function upgrade(expectedExitCode: number, ...args: readonly string[]): Promise<string> {
      const command = ["timeout", `${COMMAND_MINUTES}m`, "cluster-os", "upgrade", ...args];
      const { exitCode, stdout, stderr } = await server.exec(command);
      const output = stdout + stderr;
      console.log(output.trimEnd().replaceAll(/^/gm, "        "));
      expect(exitCode, output).to.equal(expectedExitCode);
      return output.replaceAll(/\s+/g, " ");
    }

    before("a job runs on every node", async () => {
      const machines = await lab.machines();
      server = (await rolesOf(lab)).servers[0] ?? expect.fail("no server");
      // A kept lab may have the remains of an interrupted run.
      await server.exec(["sh", "-c", CLEAN_UP]);
      names = (await server.run(["sh", "-c", LIST_PACKAGES])).trim().split("\n");
      await waitForIdle(machines);
      job = await submit(
        server,
        `--job-name=${JOB_NAME}`,
        `--nodes=${machines.length}`,
        "--no-requeue",
        "--output=/dev/null",
        "--wrap=srun --kill-on-bad-exit sleep 7200",
      );
      await timed("a running job", async () => (await jobState(server, job)) === "RUNNING");
    });

    afterEach("show the installation logs after a failure", async function () {
      if (this.currentTest?.isFailed() === true) await printAttempts(lab);
    });

    after(async () => {
      await server.exec(["sh", "-c", CLEAN_UP]);
    });

    async function expectUndisturbed(): Promise<void> {
      await waitUntilHealthy(lab);
      await timed("the job still runs", async () => (await jobState(server, job)) === "RUNNING");
    }

    it("changes no node for a truncated bundle or a dry run, and then installs the bundle on every node", async () => {
      const [before, version] = [await onAll(SHOW_VERSION), await nextVersion()];
      const bundle = await testBundle(names, version);
      await copy(bundle.subarray(0, 2 ** 20));
      expect(await upgrade(1, BUNDLE)).to.contain("truncated");
      await copy(bundle);
      expect(await upgrade(0, BUNDLE, "--dry-run")).to.contain(`(planned, 0 of ${before.length} nodes)`);
      expect(await onAll(SHOW_VERSION)).to.deep.equal(before);

      await upgrade(0, BUNDLE);
      expect(await onAll(SHOW_VERSION)).to.deep.equal(before.map(() => version));
      expect(await onAll(["cluster-os", "version"])).to.deep.equal(before.map(() => `${version}\n`));
      await expectUndisturbed();
      expect(await upgrade(0, "status")).to.contain(`(done, ${before.length} of ${before.length} nodes)`);
    });

    it("rolls a broken build back on the first node, and stops", async () => {
      const before = await onAll(SHOW_VERSION);
      await copy(await testBundle(names, await nextVersion(), { isBroken: true }));
      expect(await upgrade(1, BUNDLE, "--timeout", "90"))
        .to.contain("not healthy within 90 s")
        .and.contain("previous Cluster-OS packages again");
      expect(await onAll(SHOW_VERSION)).to.deep.equal(before);
      const attempts = await onAll(["sh", "-c", `cat ${ATTEMPT}/phase || true`]);
      expect(attempts.filter((phase) => phase.trim() === "failed")).to.have.length(1);
      await expectUndisturbed();
    });
  });
}
