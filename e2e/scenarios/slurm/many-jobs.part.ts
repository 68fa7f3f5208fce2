import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { otherReplicas, isFailoverReady, isReplicated, isSaved } from "../../support/slurm-state.ts";
import { nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

/** Each job has its own script. SLURM's default limit is 10,000, but the lab would take minutes to submit that many. */
const JOBS = 4000;
const NAME = "one-of-many";
const MARKER = "submitted-last";

/** With thousands of jobs, the next controller must load a directory of thousands of files before its start times out. */
export function describeManyJobs(lab: Lab, nodes: number): void {
  it(`the controller's node fails with ${JOBS} jobs in the queue: the first successor takes over all of them`, async function () {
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
    await timed("on every replica", async () => {
      const replicas = await otherReplicas(lab, controller);
      return (await Promise.all(replicas.map((replica) => isReplicated(controller, replica)))).every(Boolean);
    });

    await controller.kill();
    await timed("the queue", async () => (await queued(user)) === JOBS);
    expect((await slurmCluster()).status?.activeController?.epoch).to.equal(epoch + 1);

    await controller.start();
    await onMachine(user.number, "scancel", `--name=${NAME}`);
    await onMachine(user.number, "scancel", marker);
    await timed("all idle", async () => (await nodeStates(user.number))?.["idle"] === nodes);
    await timed("three replicas", isFailoverReady);
  });
}

async function submitMany(user: Machine): Promise<void> {
  const numbers = Array.from({ length: JOBS }, (_, at) => `${at + 1}\n`).join("");
  const job = ["sbatch", "--hold", "--quiet", "--chdir=/tmp", `--job-name=${NAME}`, "--wrap=echo {}"];
  await user.run(["xargs", "--max-procs=8", "-I{}", ...job], { stdin: Buffer.from(numbers) });
}

/** Counts these jobs in the queue. Returns undefined while slurmctld does not respond. */
async function queued(machine: Machine): Promise<number | undefined> {
  const { exitCode, stdout } = await machine.exec(["squeue", "--noheader", `--name=${NAME}`, "--format=%A"]);
  return exitCode === 0 ? stdout.trim().split("\n").length : undefined;
}
