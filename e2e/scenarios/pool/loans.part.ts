import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { createPod, largeShareMib, loansOn, podPhase, totalMib, waitForPod } from "../../support/pool.ts";
import { eventually, timed } from "../../support/scenario.ts";
import { jobState, onMachine, submit } from "../../support/slurm.ts";

export function loans(lab: Lab): void {
  let node: LabNode;
  let memoryMib: number;
  let largeMib: number;
  const run = (...command: readonly string[]) => onMachine(node.machine.number, ...command);
  const sinfo = async (format: string) =>
    Number(await run("sinfo", "--noheader", `--nodes=${node.name}`, `--format=${format}`));
  const srun = (...args: readonly string[]) => run("srun", `--nodelist=${node.name}`, "--chdir=/", ...args);
  const waitForState = (job: string, state: string) =>
    timed(`the job is ${state}`, async () => (await jobState(node.machine, job)) === state);

  before(async () => {
    node = (await labNodes(lab))[0] ?? expect.fail("the lab has no node");
    memoryMib = await totalMib(node.machine);
    largeMib = await largeShareMib(node);
  });

  after(async () => {
    await kubectl("delete", "pod", "first", "second", "system", "--ignore-not-found");
    await run("scancel", "--name=wrap");
  });

  it("a job gets every CPU and all the memory that sinfo shows, which lacks less than 3 GiB", async () => {
    const [cpus, shownMib] = [await sinfo("%c"), await sinfo("%m")];
    expect(cpus).to.equal(Number(await run("nproc")));
    expect(memoryMib - shownMib).to.be.below(Math.max(3072, memoryMib / 12));
    expect(await srun(`--cpus-per-task=${cpus}`, `--mem=${shownMib}M`, "nproc")).to.equal(String(cpus));
  });

  it("a job without --mem gets its CPU's share", async () => {
    const share = (await sinfo("%m")) / (await sinfo("%c"));
    const memory = await srun("sh", "-c", "squeue --noheader --noconvert --jobs=$SLURM_JOB_ID --format=%m");
    expect(Number.parseInt(memory)).to.be.within(share * 0.87, share);
  });

  it("a pod with most of the memory starts as its owner's loan, and a job of that size waits for it", async () => {
    await createPod("first", node, largeMib, {
      securityContext: { runAsUser: Number(await run("id", "--user", "ada")) },
    });
    await waitForPod("first");
    expect(await loansOn(node, "%u %k")).to.equal("ada pod default/first");
    const limit = await run(
      "sh",
      "-c",
      "cat /sys/fs/cgroup/kubepods*/memory.max || cat /sys/fs/cgroup/memory/kubepods*/memory.limit_in_bytes",
    );
    expect(Number(limit) / 2 ** 20 - largeMib).to.be.within(1024, memoryMib - (await sinfo("%m")));
    const job = await submit(
      node.machine,
      `--nodelist=${node.name}`,
      `--mem=${largeMib}M`,
      "--wrap=sleep 900",
    );
    await eventually("the job waits", async () =>
      expect(await run("squeue", "--noheader", `--jobs=${job}`, "--format=%r")).to.equal("Resources"),
    );
    await kubectl("delete", "pod", "first");
    await waitForState(job, "RUNNING");
    await run("scancel", job);
  });

  it("while a job holds the node, a pod waits with a reason, but a system pod starts", async () => {
    const job = await submit(
      node.machine,
      `--nodelist=${node.name}`,
      "--exclusive",
      "--mem=0",
      "--wrap=sleep 900",
    );
    await waitForState(job, "RUNNING");
    await createPod("second", node, largeMib);
    await createPod("system", node, 64, { priorityClassName: "system-cluster-critical" });
    await waitForPod("system");
    await eventually("the event", async () =>
      expect(await kubectl("events", "--for=pod/second")).to.match(/WaitingForLoan.*job \d+ is in the queue/),
    );
    expect(await podPhase("second")).to.equal("Pending");
    await run("scancel", job);
    await waitForPod("second");
  });
}
