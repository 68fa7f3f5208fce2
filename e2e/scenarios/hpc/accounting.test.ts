/** Ordinary job scripts, accounting, mail and workflow tools, as a ClusterUser on three nodes with shared storage. */
import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { findCondition } from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { must, patch } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { awaitSave, otherReplicas, isReplicated } from "../../support/slurm-state.ts";
import { slurmCluster } from "../../support/slurm.ts";
import { addUser, runAs, uniqueName } from "../../support/users.ts";
import { STORAGE_NODES, StorageCluster } from "../storage/cluster.ts";

const FILES = join(import.meta.dirname, "workflows");
const DATABASE = "cluster-os-slurm-database.service";
const HELLO = `#include <mpi.h>
#include <stdio.h>
int main(void) {
  int size;
  MPI_Init(0, 0);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  printf("%d\\n", size);
  return MPI_Finalize();
}`;

const user = uniqueName("acct");

/** Runs a script that has to succeed in the user's login shell. */
async function shell(script: string, { machine } = cluster.three()[0]): Promise<string> {
  const { exitCode, stdout, stderr } = await runAs(machine, user, script);
  expect(exitCode, `${script}\n${stdout}\n${stderr}`).to.equal(0);
  return stdout.trim();
}

const fileText = (name: string) => readFile(join(FILES, name), "utf8");
const write = (name: string, text: string) => shell(`cat >${name} <<'END'\n${text}\nEND`);
const submit = (options: string, node?: LabNode) => shell(`sbatch --parsable --mem=200M ${options}`, node);
const soon = (what: string, check: () => Promise<unknown>) => eventually(what, check, 2 * MINUTE_MS);

function expectRecord(job: string, outcome: string, node?: LabNode): Promise<void> {
  return soon(`the record of job ${job}`, async () => {
    expect(await shell(`sacct -X -n -P -o State,ExitCode -j ${job}`, node)).to.equal(outcome);
  });
}

function expectAccounting(status: "True" | "False"): Promise<void> {
  return soon(`AccountingReady is ${status}`, async () => {
    const condition = findCondition((await slurmCluster()).status?.conditions, "AccountingReady");
    expect(condition?.status, condition?.message).to.equal(status);
  });
}

async function controller(): Promise<LabNode> {
  const active = (await slurmCluster()).status?.activeController?.node;
  return cluster.nodes.find(({ name }) => name === active) ?? expect.fail("there is no controller");
}

/** Runs a batch script on another node than the login node, and returns its output. */
async function batch(lines: string, directory = "."): Promise<string> {
  await write("job.sh", `#!/bin/bash\n#SBATCH --mem=300M\n#SBATCH --output=job.out\nset -e\n${lines}`);
  const sbatch = `timeout 150 sbatch --quiet --wait --nodelist=${cluster.three()[1].name} ~/job.sh`;
  return shell(`cd ${directory} && ${sbatch}; status=$?; cat job.out; exit $status`);
}

function jobScripts(): void {
  it("a job on another node reads and writes in the directory of its submission", async () => {
    await shell("mkdir -p run && echo hello >run/input.txt");
    expect(await batch("cat input.txt; hostname", "run")).to.equal(`hello\n${cluster.three()[1].name}`);
  });

  it("module purge works under set -e", async () => {
    expect(await batch("module purge; echo purged")).to.match(/purged$/);
  });

  it("mpicc compiles a program that runs under srun", async () => {
    await write("hello.c", HELLO);
    expect(await shell("mpicc hello.c && timeout 120 srun --nodes=2 --mem=200M ./a.out")).to.equal("2\n2");
  });

  it("python3 -m venv creates an environment with pip", async () => {
    expect(await batch("python3 -m venv env; env/bin/pip --version")).to.include(`/home/${user}/env/`);
  });

  it("sbatch reports that no mail will be sent without a relay", async () => {
    expect(await submit("--mail-type=END --wrap=true 2>&1")).to.include("no mail will be sent");
  });
}

function records(): void {
  it("sacct shows a failed job's exit code on every node", async () => {
    const job = await submit("--wrap='exit 7'");
    for (const node of cluster.nodes) await expectRecord(job, "FAILED|7:0", node);
  });

  it("sstat, seff and sreport show what a job uses", async () => {
    await write(
      "hold.py",
      "import os, time\nheld = b'x' * (60 << 20)\nwhile not os.path.exists('done'): time.sleep(1)",
    );
    const job = await submit("--time=4 --wrap='python3 hold.py'");
    await soon("the memory in sstat", async () => {
      const bytes = await shell(`sstat -n -P --noconvert -o MaxRSS -j ${job}.batch`);
      expect(Number(bytes)).to.be.above(60 * 2 ** 20);
    }).finally(() => shell("touch done"));
    await expectRecord(job, "COMPLETED|0:0");
    const report = await shell(`seff ${job}`);
    expect(Number(/Memory Efficiency: ([\d.]+)% of 200\.00 MB/.exec(report)?.[1]), report).to.be.within(
      30,
      70,
    );
    // sreport ends a report at the nearest full hour at the latest. In this time zone, that hour is still ahead.
    const zone = `LAB-0:${(100 - new Date().getUTCMinutes()) % 60}`;
    const sreport = `TZ=${zone} sreport -n -P -t seconds job SizesByAccount users=${user} start=now-3hours end=now`;
    expect(await shell(`${sreport} FlatView`)).to.match(/\|users\|[1-9]/);
  });
}

function workflows(): void {
  const venv = `/opt/${user}`;
  const names = () => cluster.nodes.map(({ name }) => name);

  // On the nodes' own disks: the lab's shared file system takes minutes for thousands of files.
  before("the tools are installed", async () => {
    const { stdout: archive } = await execa(join(FILES, "libraries.sh"));
    const script = `umask 022; python3 -m venv --without-pip ${venv}; tar -x -C ${venv}/lib/python3*/site-packages; chown -R ${user} ${venv}`;
    for (const machine of cluster.machines)
      await machine.run(["sh", "-ec", script], { stdin: createReadStream(archive) });
  });

  after(() => Promise.all(cluster.machines.map((machine) => machine.run(["rm", "-rf", venv]))));

  it("submitit runs a function on each node", async () => {
    await write("hosts.py", await fileText("hosts.py"));
    const output = await shell(`timeout 150 ${venv}/bin/python hosts.py ${names().join(" ")}`);
    expect(output.split("\n")).to.deep.equal(names().map((name) => `${name} COMPLETED`));
  });

  it("Snakemake's SLURM executor runs a rule on each node", async () => {
    await write("Snakefile", await fileText("Snakefile"));
    const options = `--executor slurm --jobs 3 --slurm-init-seconds-before-status-checks 10 --config nodes=${names().join()}`;
    await shell(`. ${venv}/bin/activate && timeout 240 python -m snakemake ${options}`);
    expect((await shell("cat hosts")).split("\n")).to.deep.equal(names());
  });
}

function disruptive(): void {
  it("mail reaches the relay", async () => {
    const { machine, meshAddress: host } = cluster.three(await controller())[1];
    const setRelay = async (mail: object | null): Promise<void> => {
      await patch("slurmcluster", "default", { spec: { mail } });
      await soon("the mail program", async () => {
        expect((await shell("scontrol show config")).includes("slurm-mail")).to.equal(mail !== null);
      });
    };
    try {
      await setRelay({
        host,
        port: 2525,
        encryption: "None",
        sender: "slurm@example.org",
        domain: "example.org",
      });
      const session = machine.exec(["python3", "-c", await fileText("relay.py"), host, "2525"]);
      await soon("the relay", () => machine.run(["sh", "-c", "ss -Hltn sport 2525 | grep ."]));
      const job = await submit("--mail-type=FAIL --wrap='exit 3' 2>&1");
      expect((await session).stdout)
        .to.include(`<${user}@example.org>`)
        .and.include(`Job ID: ${job}\n`)
        .and.include("State: FAILED");
    } finally {
      await setRelay(null);
    }
  });

  it("jobs run while the database hangs, and are recorded afterwards", async () => {
    const { machine } = await controller();
    await machine.run(["systemctl", "kill", "--signal=STOP", DATABASE]);
    const job = await expectAccounting("False")
      .then(() => shell("timeout 60 srun --mem=100M printenv SLURM_JOB_ID"))
      .finally(() => machine.run(["systemctl", "kill", "--signal=CONT", DATABASE]));
    await expectRecord(job, "COMPLETED|0:0");
  });

  it("the database follows the controller after a power cut, with its records", async function () {
    this.timeout(12 * MINUTE_MS);
    const [failed, login] = cluster.three(await controller());
    const earlier = await submit("--wrap='exit 5'");
    await expectRecord(earlier, "FAILED|5:0");
    // The next controller requeues a job whose end it has not received, which changes the record.
    await login.machine.run(["scancel", await awaitSave(failed.machine, login.machine)]);
    for (const replica of await otherReplicas(cluster.lab, failed.machine))
      await timed("the job's end is replicated", () => isReplicated(failed.machine, replica));
    await failed.machine.kill();
    try {
      let during = "";
      // As root, whose home is local: /home may still be stalled.
      await soon("a job after the failover", async () => {
        const srun = ["srun", "--mem=100M", `--nodelist=${login.name}`, "printenv", "SLURM_JOB_ID"];
        during = (await login.machine.run(["timeout", "30", ...srun])).trim();
      });
      await eventually("the database", () => login.machine.run(["sacct", "-X"]), 4 * MINUTE_MS);
      await expectRecord(earlier, "FAILED|5:0", login);
      await expectRecord(during, "COMPLETED|0:0", login);
    } finally {
      await failed.machine.start();
      await cluster.becomeHealthy();
    }
    const servers = await Promise.all(cluster.machines.map((machine) => machine.exec(["pidof", "mariadbd"])));
    expect(servers.filter(({ exitCode }) => exitCode === 0)).to.have.length(1);
  });
}

const cluster = scenario({ ...STORAGE_NODES, minutes: 20, diskGib: 16, group: "cluster" }, StorageCluster);

describe("SLURM accounting", function () {
  this.timeout(5 * MINUTE_MS);

  before("a user has an association", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await cluster.becomeHealthy();
    await expectAccounting("True");
    await addUser(cluster.lab, user, cluster.machines);
    await soon("the association", () => shell(`sshare --Users --parsable2 | grep ${user}`));
  });

  after("the user is removed", async () => {
    await cluster.machines[0]?.exec(["scancel", `--user=${user}`]);
    await must(["user", "remove", user]).catch(() => undefined);
  });
  after(tearDownLab);

  describe("job scripts", jobScripts);
  describe("records", records);
  describe("workflow tools", workflows);
  describe("disruptive", disruptive);
});
