import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { signalProgram, thaw } from "../../support/programs.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { rotateSlurmKey, haveKey } from "../../support/slurm-keys.ts";
import { describeLoad, startLoad } from "../../support/slurm-load.ts";
import { SlurmUse } from "../../support/slurm-use.ts";
import { describeSecrets } from "../../support/secrets/scan.ts";
import { asUser, jobState, nodeStates, onMachine, slurmCluster, submit, USER } from "../../support/slurm.ts";
import { describeAbandonedAllocation } from "./allocations.part.ts";

const NODES = 3;
const EXAMPLE = join(import.meta.dirname, "../../../docs/examples/slurmcluster.yaml");
const JWKS = "/etc/slurm/slurm.jwks";
const TWO_LEASES_MS = 12_000;
/** Makes slurmctld start jobs as fast as it can, so that the load does not build up a queue (slurm.conf(5)). */
const FAST_SCHEDULING = "batch_sched_delay=0,sched_min_interval=0,bf_interval=1";
/** munge holds only one key, so it rejects a message that is in flight during a rotation. */
const MUNGE_FAILURE_RATE = 0.02;

const cluster = scenario({ nodes: NODES, minutes: 15, diskGib: 4, group: "long" });

describe("SLURM's messages signed by auth/slurm", function () {
  this.timeout(12 * MINUTE_MS);

  const { lab } = cluster;
  let machines: readonly Machine[];

  before("three machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await lab.machines();
  });

  after(tearDownLab);

  it("munge's key is rotated under load: no job is lost, and almost no command fails", async () => {
    await apply("munge");
    await allIdle();
    const load = await startLoad(machines, "munge");
    await rotateSlurmKey("munge");
    const result = await load.stop();
    console.log(`        (munge: ${describeLoad(result)})`);
    expect(result.jobs.submitted, "submitted jobs").to.be.greaterThan(0);
    expect(result.jobs.completed, "completed jobs").to.be.at.least(result.jobs.submitted);
    expect(result.jobs.unfinished, "jobs that never ended").to.equal(0);
    expect(total(result.failed), "failed commands").to.be.at.most(total(result.ok) * MUNGE_FAILURE_RATE);
  });

  it("a change of spec.auth is rejected, with instructions", async () => {
    const { exitCode, stderr } = await patchAuth();
    expect(exitCode).not.to.equal(0);
    expect(stderr).to.match(/auth is immutable: .* delete the SlurmCluster and create it again/);
  });

  it("a recreated SlurmCluster uses auth/slurm without munge, and keeps the queued jobs", async () => {
    const login = machines[0] ?? expect.fail("no machine");
    const held = await submit(login, "--hold", "--wrap=true");
    await must(["kubectl", "delete", "slurmcluster", "default"]);
    await apply("slurm");
    await timed("all nodes have the keys", async () => {
      const files = await Promise.all(machines.map((machine) => machine.exec(["cat", JWKS])));
      return files.every(({ exitCode }) => exitCode === 0);
    });
    await allIdle();
    expect(await jobState(login, held)).to.equal("PENDING");
    await onMachine(login.number, "scancel", held);
    for (const { number } of machines) {
      expect(await onMachine(number, "stat", "--format=%a %U:%G", JWKS)).to.equal("400 slurm:slurm");
      expect(await onMachine(number, "scontrol", "show", "config")).to.match(/AuthType\s+= auth\/slurm/);
    }
    for (const machine of machines)
      await timed(`no munged on ${machine.name}`, async () => {
        const { stdout } = await machine.exec(["systemctl", "is-active", "munge"]);
        return stdout.trim() === "inactive";
      });
  });

  it("a declared user runs jobs from every machine", async () => {
    for (const { number } of machines) {
      const ids = await asUser(number, "srun", "--chdir=/tmp", `--nodes=${NODES}`, "id", "--user", "--name");
      expect(ids.split("\n")).to.deep.equal(Array<string>(NODES).fill(USER));
    }
  });

  it("keys are rotated under load, and nothing fails", async () => {
    const before = await keysOn(machines);
    expect(before).to.have.length(1);
    const load = await startLoad(machines, "slurm");
    await rotateSlurmKey("slurm", { auth: "slurm" });
    // In the last step of the rotation, the old key is no longer accepted.
    await timed("one key everywhere", async () => {
      const now = await keysOn(machines);
      return (
        now.length === 1 && now[0] !== before[0] && (await keyCounts(machines)).every((count) => count === 1)
      );
    });
    const result = await load.stop();
    console.log(`        (auth/slurm: ${describeLoad(result)})`);
    expect(result.failed).to.deep.equal({});
    expect(result.jobs.completed).to.equal(result.jobs.submitted);
  });

  it("the controller of a recreated SlurmCluster keeps running without the API, like any other", async () => {
    const slurm = await SlurmUse.start(lab);
    const frozen = await Promise.all(
      machines.map((machine) => signalProgram(machine, "kube-apiserver", "STOP")),
    );
    try {
      await slurm.submitFor(TWO_LEASES_MS);
    } finally {
      await Promise.all(machines.map((machine, at) => thaw(machine, frozen[at] ?? [])));
    }
    await timed(
      "the API responds",
      async () => (await clusterOs(["kubectl", "get", "slurmclusters"])).exitCode === 0,
    );
    await slurm.expectSameController();
  });

  it("slurmd and sackd can each be killed without removing the other's files", async () => {
    for (const unit of ["slurmd", "sackd"]) {
      const pid = () => onMachine(2, "systemctl", "show", "--property=MainPID", "--value", unit);
      const killed = await pid();
      await onMachine(2, "systemctl", "kill", "--kill-whom=main", "--signal=KILL", unit);
      await timed(`another ${unit}`, async () => ![killed, "0"].includes(await pid()));
      await allIdle();
      await asUser(2, "srun", "--chdir=/tmp", `--nodes=${NODES}`, "true");
    }
  });

  describeSecrets([1, 2, 3]);

  describeAbandonedAllocation(lab);

  it("the controller fails over, and the failed node gets a key that was rotated while it was off", async () => {
    const failed = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
    const [other] = machines.filter(({ number }) => number !== failed.number);
    const name = await nodeNameOf(failed.number);
    await must(["kill", failed.name]);
    await timed(
      "a job is accepted",
      async () => (await submit(other ?? failed, "--wrap=true").catch(() => "")) !== "",
    );
    const generation = await rotateSlurmKey("away", { away: name, auth: "slurm" }).finally(() =>
      must(["start", failed.name]),
    );
    await timed("it has the key", () => haveKey(generation));
    await allIdle();
    const hosts = await onMachine(failed.number, "srun", `--nodes=${NODES}`, "hostname");
    expect(new Set(hosts.split("\n")).size).to.equal(NODES);
  });

  async function allIdle(): Promise<void> {
    for (const { number, name } of machines)
      await timed(`all idle, queried on ${name}`, async () => (await nodeStates(number))?.["idle"] === NODES);
    for (const machine of machines)
      await timed(
        `${USER} on ${machine.name}`,
        async () => (await machine.exec(["id", USER])).exitCode === 0,
      );
  }
});

/**
 * Applies the example with this `auth`. kubectl runs in a machine that does not see this checkout, so it reads standard input.
 */
async function apply(auth: "munge" | "slurm"): Promise<void> {
  const text = await readFile(EXAMPLE, "utf8");
  const input = text
    .replace(/^spec:$/m, `spec:\n  auth: ${auth}`)
    .replace(/bf_interval=.*$/m, FAST_SCHEDULING);
  await must(["kubectl", "apply", "--filename", "-"], { input });
}

function patchAuth() {
  const patch = JSON.stringify({ spec: { auth: "slurm" } });
  return clusterOs(["kubectl", "patch", "slurmcluster", "default", "--type=merge", "--patch", patch]);
}

/** Returns the distinct digests of the machines' key files. */
async function keysOn(machines: readonly Machine[]): Promise<readonly string[]> {
  const sums = await Promise.all(machines.map(({ number }) => onMachine(number, "sha256sum", JWKS)));
  return [...new Set(sums)];
}

async function keyCounts(machines: readonly Machine[]): Promise<readonly number[]> {
  const counts = machines.map(({ number }) => onMachine(number, "grep", "--count", '"kid"', JWKS));
  return (await Promise.all(counts)).map(Number);
}

function total(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}
