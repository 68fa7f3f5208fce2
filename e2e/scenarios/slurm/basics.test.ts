import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isStartSaved } from "../../support/slurm-state.ts";
import { jobState, nodeStates, onMachine, slurmCluster, slurmctld, submit } from "../../support/slurm.ts";
import { describeSecrets } from "../../support/secrets/scan.ts";
import { describeJobs } from "./jobs.part.ts";
import { describeKeys } from "./keys.part.ts";
import { describeLogin } from "./login.part.ts";
import { failOverController } from "./failover.part.ts";
import { describeRest } from "./rest.part.ts";

const NODES = 3;
const GOOD: Parameters = [{ name: "MaxArraySize", value: "777" }];
const CACHED_CONFIG = "/run/slurm/conf/slurm.conf";
const EXAMPLE = join(import.meta.dirname, "../../../docs/examples/slurmcluster.yaml");

const cluster = scenario({ nodes: NODES, up: ["--mpi"], minutes: 15, diskGib: 4, group: "lab" });

describe("SLURM", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let controller: Machine;
  let other: Machine;

  before("three machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    if (!cluster.spec.reuse) {
      // Like `make cluster`, which finishes with an MPI job.
      const output = await cluster.boot();
      expect(output).to.match(/^rank 2 on .+\nsum 3$/m);
    }
  });

  after(tearDownLab);

  const findController = async (): Promise<void> => {
    const { node } = (await slurmCluster()).status?.activeController ?? {};
    controller = await machineOf(lab, node ?? expect.fail("no controller"));
    other =
      (await lab.machines()).find(({ number }) => number !== controller.number) ??
      expect.fail("one machine only");
  };

  it("one SlurmCluster object creates a cluster of all nodes", async () => {
    // kubectl runs in a machine, which does not see this checkout.
    await must(["kubectl", "apply", "--filename", "-"], { input: await readFile(EXAMPLE, "utf8") });
    await timed(
      "a controller",
      async () => (await slurmCluster()).status?.activeController?.node !== undefined,
    );
    await findController();
    for (const { number } of [controller, other])
      await timed(
        `all idle, queried on m${number}`,
        async () => (await nodeStates(number))?.["idle"] === NODES,
      );
  });

  describeJobs(() => other, NODES);

  it("a changed spec reaches slurmctld without a restart, and does not affect a running job", async () => {
    const before = await slurmctld(controller.number);
    const running = await submit(other, "--wrap=sleep 900");
    await timed("the job runs", async () => (await jobState(other, running)) === "RUNNING");
    await configure(GOOD);
    await timed("slurmctld has it", () => hasParameter(other, "MaxArraySize", "777"));
    expect(await slurmctld(controller.number)).to.equal(before);
    expect(await jobState(other, running)).to.equal("RUNNING");
    await onMachine(other.number, "scancel", running);
  });

  it("a node that missed a change of the configuration gets it, and its job keeps running", async () => {
    const running = await submit(other, `--nodes=${NODES}`, "--no-requeue", "--wrap=srun sleep 900");
    await timed("the job runs", async () => (await jobState(other, running)) === "RUNNING");
    const read = (): Promise<string> => other.run(["cat", CACHED_CONFIG]);
    const current = await read();
    await other.run(["sh", "-c", `echo MaxArraySize=5 >>${CACHED_CONFIG}`]);
    await timed("it has the controller's", async () => (await read()) === current, 3 * MINUTE_MS);
    await onMachine(other.number, "srun", `--jobid=${running}`, "--overlap", "true");
    expect(await jobState(other, running)).to.equal("RUNNING");
    await onMachine(other.number, "scancel", running);
  });

  describeLogin(lab, () => other);
  describeKeys(lab, NODES);
  describeRest(lab, () => other);

  it("a killed slurmctld restarts on the same node, and a running job is not affected", async () => {
    await findController();
    const id = await submit(other, "--wrap=sleep 30; echo done");
    await timed("the job runs", async () => (await jobState(other, id)) === "RUNNING");
    await timed("its start is saved", () => isStartSaved(controller, id));
    await onMachine(controller.number, "pkill", "-KILL", "-x", "slurmctld");
    await timed("slurmctld responds", async () => (await jobState(other, id)) === "RUNNING");
    await timed("the job's end", async () => (await jobState(other, id)) === "COMPLETED");
  });

  it("an invalid configuration is rejected with slurmctld's message, and slurmctld keeps running", async () => {
    const before = await slurmctld(controller.number);
    const running = await submit(other, "--wrap=sleep 900");
    await configure([...GOOD, { name: "SchedulerType", value: "sched/nonsense" }]);
    await timed("the rejection", isRejected);
    expect(await slurmctld(controller.number)).to.equal(before);
    expect(await jobState(other, running)).to.equal("RUNNING");
    await onMachine(other.number, "scancel", running);
  });

  // The invalid configuration is still in the spec.
  it("the controller's node loses power: the next controller has its jobs, with their IDs", async () => {
    await failOverController(lab, { controller, other });
  });

  it("the next controller runs with the last valid configuration, and reports why", async () => {
    await timed("the rejection", isRejected);
    expect(await hasParameter(other, "MaxArraySize", "777")).to.equal(true);
    await configure(GOOD);
    await timed("the spec is applied", async () => (await configApplied())?.status === "True");
  });

  describeSecrets([1, 2, 3]);
});

type Parameters = readonly { readonly name: string; readonly value: string }[];

async function configure(extraConfiguration: Parameters): Promise<void> {
  const patch = JSON.stringify({ spec: { extraConfiguration } });
  await must(["kubectl", "patch", "slurmcluster", "default", "--type=merge", "--patch", patch]);
}

async function hasParameter(machine: Machine, name: string, value: string): Promise<boolean> {
  const { stdout } = await clusterOs(["shell", `m${machine.number}`, "--", "scontrol", "show", "config"]);
  return new RegExp(`^${name}\\s+= ${value}$`, "m").test(stdout);
}

async function configApplied() {
  const { conditions = [] } = (await slurmCluster()).status ?? {};
  return conditions.find(({ type }) => type === "ConfigApplied");
}

async function isRejected(): Promise<boolean> {
  const { reason, message = "" } = (await configApplied()) ?? {};
  return reason === "Refused" && message.includes("cannot find sched plugin for sched/nonsense");
}
