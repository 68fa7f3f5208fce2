/** Tests of job confinement that hold with both cgroup versions. */
import type { ExecResult } from "@cluster-os/lab";
import { expect } from "chai";
import { SHOW_GPUS } from "./dummy-gpus.ts";
import type { LabNode } from "./machines.ts";
import { eventually, MINUTE_MS } from "./scenario.ts";

type Target = Pick<LabNode, "machine" | "name">;

const AS_USER = ["setpriv", "--reuid=daemon", "--regid=daemon", "--clear-groups"];
const STRAYS = "nohup sleep 1042 >/dev/null 2>&1 & (setsid sleep 1042 >/dev/null 2>&1 &)";

export const takeMemory = (mib: number): string => `python3 -c 'print(len(b"x" * (${mib} << 20)) >> 20)'`;

/** Runs a shell script as an unprivileged job on the node. */
export function srun(
  { machine, name }: Target,
  script: string,
  ...options: readonly string[]
): Promise<ExecResult> {
  const placement = ["--immediate=120", "--time=3", "--chdir=/tmp", `--nodelist=${name}`];
  return machine.exec([...AS_USER, "srun", ...placement, ...options, "sh", "-c", script]);
}

/** The lines that a successful job prints. */
export async function outputOf(
  node: Target,
  script: string,
  ...options: readonly string[]
): Promise<readonly string[]> {
  const { exitCode, stdout, stderr } = await srun(node, script, ...options);
  expect(exitCode, stderr).to.equal(0);
  return stdout.trim().split("\n");
}

/** Submits a batch job, and returns its ID. */
export async function sbatch(
  { machine, name }: Target,
  script: string,
  ...options: readonly string[]
): Promise<string> {
  const placement = ["--time=10", "--chdir=/tmp", "--output=/dev/null", `--nodelist=${name}`];
  return (
    await machine.run([...AS_USER, "sbatch", "--parsable", ...placement, ...options, `--wrap=${script}`])
  ).trim();
}

export async function waitForState({ machine }: Target, job: string, state: string): Promise<void> {
  const check = async () =>
    expect(await machine.run(["scontrol", "show", "job", job])).to.contain(`JobState=${state}`);
  await eventually(`job ${job} is ${state}`, check, 2 * MINUTE_MS);
}

/** `neighbor` is a node with room for a second job. */
export function itLimitsMemory(node: () => Target, neighbor: () => Target): void {
  it("OOM-kills a job that exceeds its --mem, while another job keeps running", async () => {
    const other = await sbatch(neighbor(), "sleep 600", "--mem=50M");
    try {
      await waitForState(node(), other, "RUNNING");
      const { exitCode, stdout, stderr } = await srun(node(), takeMemory(600), "--mem=100M");
      expect(exitCode).to.not.equal(0);
      expect(stdout).to.equal("");
      expect(stderr).to.match(/oom.kill|Out Of Memory/);
      await waitForState(node(), other, "RUNNING");
    } finally {
      await node().machine.run(["scancel", other]);
    }
  });

  it("gives a job without --mem its cores' share of the memory", async () => {
    const [taken, job] = await outputOf(
      node(),
      `${takeMemory(200)}; scontrol --oneliner show job $SLURM_JOB_ID`,
    );
    expect(taken).to.equal("200");
    expect(job).to.match(/MinMemoryCPU=[1-9]/);
  });
}

export function itLeavesNoProcesses(node: () => Target): void {
  const waitForStrays = (count: number): Promise<void> =>
    eventually(`${count} detached processes`, async () => {
      const { stdout } = await node().machine.exec(["pgrep", "--count", "--full", "--exact", "sleep 1042"]);
      expect(stdout.trim()).to.equal(String(count));
    });

  it("leaves no detached process after scancel", async () => {
    const job = await sbatch(node(), `${STRAYS}; sleep 600`);
    try {
      await waitForState(node(), job, "RUNNING");
      await waitForStrays(2);
    } finally {
      await node().machine.run(["scancel", job]);
    }
    await waitForStrays(0);
  });

  it("leaves no detached process after a job's normal end", async () => {
    await outputOf(node(), `${STRAYS}; until [ "$(pgrep -cfx 'sleep 1042')" = 2 ]; do sleep 0.2; done`);
    await waitForStrays(0);
  });
}

/** For a node with the dummy GPUs, of which jobs have the first two. */
export function itLimitsGpus(node: () => Target): void {
  it("lets a job without --gres open no GPU", async () => {
    expect(await outputOf(node(), SHOW_GPUS)).to.deep.equal(["cuda= rocr="]);
  });

  it("lets a job open only a GPU of the requested type, as its GPU 0", async () => {
    const seen = await outputOf(node(), `${SHOW_GPUS}; echo $CUDA_DEVICE_ORDER`, "--gres=gpu:rtx_3090:1");
    expect(seen).to.deep.equal(["cuda=0 rocr=", "/dev/nvidia1", "PCI_BUS_ID"]);
  });

  it("denies the pods' GPU even to an exclusive job", async () => {
    const seen = await outputOf(node(), SHOW_GPUS, "--exclusive", "--gres=gpu:2");
    expect(seen).to.deep.equal(["cuda=0,1 rocr=", "/dev/nvidia0", "/dev/nvidia1"]);
  });
}
