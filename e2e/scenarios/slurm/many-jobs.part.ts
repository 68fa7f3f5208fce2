import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { copiesBeside, isFailoverReady, isReplicated, isSaved } from "../../support/slurm-state.ts";
import { nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

/** Each with a script of its own. SLURM takes 10,000 unless it is told otherwise; it takes this lab minutes to submit as many. */
const JOBS = 4000;
const NAME = "one-of-many";
const MARKER = "submitted-last";

/** With thousands of jobs a directory of thousands of files goes to the next machine, which has to have it before anybody loses patience. */
export function describeManyJobs(lab: Lab, nodes: number): void {
  it(`the controller's machine is lost with ${JOBS} jobs in the queue: the first that is named takes all of them over`, async function () {
    this.timeout(15 * MINUTE_MS);
    const { node, epoch = 0 } = (await slurmCluster()).status?.activeController ?? {};
    const controller = await machineOf(lab, node ?? expect.fail("no controller"));
    const others = (await lab.machines()).filter(({ number }) => number !== controller.number);
    const user = others[0] ?? expect.fail("one machine only");
    await submitMany(user);
    expect(await queued(controller)).to.equal(JOBS);
    // slurmctld saves every five seconds, and a failover loses what it has not saved.
    const marker = await submit(user, "--hold", `--job-name=${MARKER}`, "--wrap=true");
    await timed("saved", () => isSaved(controller, MARKER));
    await timed("on every copy", async () => {
      const copies = await copiesBeside(lab, controller);
      return (await Promise.all(copies.map((copy) => isReplicated(controller, copy)))).every(Boolean);
    });

    await controller.kill();
    await timed("the queue", async () => (await queued(user)) === JOBS);
    expect((await slurmCluster()).status?.activeController?.epoch).to.equal(epoch + 1);

    await controller.start();
    await onMachine(user.number, "scancel", `--name=${NAME}`);
    await onMachine(user.number, "scancel", marker);
    await timed("all idle", async () => (await nodeStates(user.number))?.["idle"] === nodes);
    await timed("three copies", isFailoverReady);
  });
}

async function submitMany(user: Machine): Promise<void> {
  const numbers = Array.from({ length: JOBS }, (_, at) => `${at + 1}\n`).join("");
  const job = ["sbatch", "--hold", "--quiet", "--chdir=/tmp", `--job-name=${NAME}`, "--wrap=echo {}"];
  await user.run(["xargs", "--max-procs=8", "-I{}", ...job], { stdin: Buffer.from(numbers) });
}

/** How many of them SLURM knows; undefined while it does not answer. */
async function queued(machine: Machine): Promise<number | undefined> {
  const { exitCode, stdout } = await machine.exec(["squeue", "--noheader", `--name=${NAME}`, "--format=%A"]);
  return exitCode === 0 ? stdout.trim().split("\n").length : undefined;
}
