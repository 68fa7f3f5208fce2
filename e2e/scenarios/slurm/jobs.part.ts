import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { timed } from "../../support/scenario.ts";
import { asUser, jobState, MPI_PROGRAM, onMachine, submit, USER } from "../../support/slurm.ts";

const HELLO_MPI = join(import.meta.dirname, "../../../docs/examples/hello-mpi.sh");
/** Far more than all other traffic between the nodes in that second. */
const MESSAGE_BYTES = 5_000_000;

/** Runs a command on a pseudo-terminal like an interactive user: responds to its prompt, and prints all of its output. */
const AT_A_TERMINAL = `
import os, pty, sys
pid, terminal = pty.fork()
if pid == 0: os.execvp(sys.argv[1], sys.argv[1:])
seen = b""
while b"name? " not in seen: seen += os.read(terminal, 4096)
os.write(terminal, b"ada\\r")
try:
    while True: seen += os.read(terminal, 4096)
except OSError: pass
print(seen.decode())
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`;

/** Runs every kind of job from the machine `on`. All `nodes` must be idle. */
export function describeJobs(on: () => Machine, nodes: number): void {
  it("runs a command on every node", async () => {
    const hosts = (await onMachine(on().number, "srun", `--nodes=${nodes}`, "hostname")).split("\n");
    expect(new Set(hosts).size).to.equal(nodes);
  });

  it("a declared user has the same UID everywhere, and runs jobs", async () => {
    await timed(
      "the account",
      async () => (await clusterOs(["shell", `m${on().number}`, "--", "id", USER])).exitCode === 0,
    );
    const ids = await asUser(on().number, "srun", "--chdir=/tmp", `--nodes=${nodes}`, "id", "--user");
    expect(ids.split("\n")).to.deep.equal(Array<string>(nodes).fill("2000"));
  });

  for (const [name, launcher] of [
    ["srun", ["srun", "--mpi=pmix", "--chdir=/tmp", `--nodes=${nodes}`, `--ntasks=${nodes}`]],
    ["mpirun", ["salloc", "--quiet", "--chdir=/tmp", `--nodes=${nodes}`, `--ntasks=${nodes}`, "mpirun"]],
  ] as const) {
    it(`an MPI program runs on all nodes under ${name}`, async () => {
      const printed = await asUser(on().number, ...launcher, "python3", "-c", MPI_PROGRAM);
      expect(printed.split("\n").at(-1)).to.equal(`${nodes} ${nodes} ${(nodes * (nodes - 1)) / 2}`);
    });
  }

  it("the ranks communicate over the mesh", async () => {
    const received = async () =>
      Number(await onMachine(on().number, "cat", "/sys/class/net/cos0/statistics/rx_bytes"));
    const before = await received();
    const program = `from mpi4py import MPI\nprint(sum(map(len, MPI.COMM_WORLD.allgather(b"x" * ${MESSAGE_BYTES}))))`;
    const printed = await asUser(
      on().number,
      ...["srun", "--mpi=pmix", "--chdir=/tmp", `--nodes=${nodes}`, `--ntasks=${nodes}`],
      ...["python3", "-c", program],
    );
    expect(printed.split("\n")).to.deep.equal(Array<string>(nodes).fill(String(nodes * MESSAGE_BYTES)));
    expect((await received()) - before).to.be.at.least(MESSAGE_BYTES);
  });

  it("a declared user submits the guide's example", async () => {
    // The example sleeps for a minute so that a reader can inspect the job.
    const script = (await readFile(HELLO_MPI, "utf8")).replace("sleep(60)", "sleep(1)");
    const command = ["shell", `m${on().number}`, "--", "su", "-", USER, "-c", "sbatch"];
    const id = /\d+/.exec(await must(command, { input: script }))?.[0] ?? expect.fail("no job ID");
    await timed("its end", async () => (await jobState(on(), id)) === "COMPLETED");
    const shown = await onMachine(on().number, "scontrol", "show", "job", id);
    const host = /BatchHost=(\S+)/.exec(shown)?.[1] ?? expect.fail("no host");
    const printed = await must(["shell", host, "--", "cat", `/tmp/hello-${id}.txt`]);
    expect(printed).to.include(`the ranks add up to ${(nodes * (nodes - 1)) / 2}`);
  });

  it("Python's multiprocessing on every node of an allocation", async () => {
    const program =
      "from multiprocessing import Pool\nif __name__ == '__main__':\n  print(sum(Pool(2).map(abs, range(10))))";
    const printed = await asUser(
      on().number,
      "srun",
      "--chdir=/tmp",
      `--nodes=${nodes}`,
      "python3",
      "-c",
      program,
    );
    expect(printed.split("\n")).to.deep.equal(Array<string>(nodes).fill("45"));
  });

  it("a request for a missing resource is rejected with SLURM's own message", async () => {
    const { exitCode, stderr } = await clusterOs([
      "shell",
      `m${on().number}`,
      "--",
      "srun",
      "--gres=gpu:1",
      "hostname",
    ]);
    expect(exitCode).not.to.equal(0);
    expect(stderr).to.match(/Requested node configuration is not available|Invalid generic resource/);
  });

  it("an array runs, and then a job that depends on all of it", async () => {
    const array = await submit(on(), "--array=0-4", "--wrap=test $SLURM_ARRAY_TASK_COUNT = 5");
    const after = await submit(on(), `--dependency=afterok:${array}`, "--wrap=true");
    await timed("the end of both", async () => (await jobState(on(), after)) === "COMPLETED");
  });

  it("an interactive job has a terminal", async () => {
    const prompting = "import os; print('hello', input('name? '), os.environ['SLURM_JOB_ID'])";
    const command = ["srun", "--pty", "--chdir=/tmp", "python3", "-c", prompting];
    const output = await asUser(on().number, "python3", "-c", AT_A_TERMINAL, ...command);
    expect(output).to.match(/name\? .*hello ada \d+/s);
  });
}
