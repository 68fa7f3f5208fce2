import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { machinesByRole, type LabNode } from "../../support/machines.ts";
import { etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { acceptsWrite } from "../../support/local-kubectl.ts";
import { waitForValue, eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { isFailoverReady, isReplicated, isStartSaved } from "../../support/slurm-state.ts";
import {
  findSlurmctld,
  jobState,
  onMachine,
  slurmCluster,
  submitOnce,
  withController,
} from "../../support/slurm.ts";
import { isRedundant } from "../../support/storage.ts";
import type { SmokeCluster } from "./cluster.ts";

/** etcd, SLURM and Ceph fail over at the same time, on a host that four nodes keep busy. */
const FAILOVER_MS = 4 * MINUTE_MS;

export function powerCut(cluster: SmokeCluster): void {
  let worker: LabNode;
  let held = "";
  let running = "";

  before("the server with SLURM's controller loses power", async () => {
    // Among three nodes, a server runs the jobs.
    worker = cluster.hasWorker
      ? cluster.node(await nodeNameOf((await machinesByRole(cluster.lab)).worker.number))
      : cluster.first;
    cluster.failed = await controllerOnServer(cluster, worker);
    held = await submitOnce(worker.machine, "--hold", `--nodelist=${worker.name}`, "--wrap=true");
    running = await submitOnce(
      worker.machine,
      `--nodelist=${worker.name}`,
      `--wrap=sleep ${900 * cluster.slowness}`,
    );
    await timed("a job runs", async () => (await jobState(worker.machine, running)) === "RUNNING");
    await timed("the shared files have all their replicas", isRedundant);
    await timed("the job's start is saved, and both replicas have that", async () => {
      // An outage of the API may have moved the controller in the meantime.
      if ((await activeController()) !== cluster.failed.name)
        cluster.failed = await controllerOnServer(cluster, worker);
      const controller = cluster.failed.machine;
      if (!(await isStartSaved(controller, running))) return false;
      const replicated = await Promise.all(
        cluster.survivors.map((machine) => isReplicated(controller, machine)),
      );
      return replicated.filter(Boolean).length >= 2 && (await isRedundant());
    });
    await cluster.failed.machine.kill();
  });

  const server = () =>
    cluster.survivors.find((machine) => machine !== worker.machine) ?? expect.fail("no server is left");
  const slurm = (...command: readonly string[]): Promise<string> =>
    withController(() => onMachine(server().number, ...command));

  it("the API keeps accepting writes", async () => {
    await timed("a write", () => acceptsWrite(server()));
  });

  it("SLURM fails over and keeps its jobs", async () => {
    const isRunning = async () => (await jobState(server(), running)) === "RUNNING";
    await timed("the running job", isRunning, FAILOVER_MS);
    expect(await waitForValue("the held job", () => jobState(server(), held))).to.equal("PENDING");
    await timed("another controller", async () => {
      const node = await activeController();
      return node !== undefined && node !== cluster.failed.name;
    });
  });

  it("the worker replaces the failed voter", async function () {
    if (!cluster.hasWorker) this.skip();
    await timed("three voters again", async () => {
      const voters = await etcdVoters(server().number);
      return voters.length === 3 && voters.includes(worker.name) && !voters.includes(cluster.failed.name);
    });
    await timed("a write on the new server", () => acceptsWrite(worker.machine));
  });

  it("the running job was never restarted, and the held job runs", async () => {
    await timed("the running job", async () => (await jobState(server(), running)) === "RUNNING");
    expect(await slurm("scontrol", "show", "job", running)).to.include(" Restarts=0 ");
    await slurm("scancel", running);
    await slurm("scontrol", "release", held);
    await timed("the held job's end", async () => (await jobState(server(), held)) === "COMPLETED");
  });

  // Last, so that Ceph fails over while the tests above wait.
  it("every surviving node reads the job's output in the shared /home", async () => {
    const { path, text } = cluster.jobOutput ?? expect.fail("this step needs the sharedHome step before it");
    for (const machine of cluster.survivors) {
      const read = async () => expect(await machine.run(["cat", path])).to.equal(text);
      await eventually(machine.name, read, FAILOVER_MS);
    }
  });
}

/** The server that runs SLURM's controller. If the worker runs it, it is moved first, so that one power cut hits etcd and SLURM. */
async function controllerOnServer(cluster: SmokeCluster, worker: LabNode): Promise<LabNode> {
  if ((await waitForValue("a controller", activeController)) === worker.name) {
    const { replicas = [] } = (await slurmCluster()).status ?? {};
    const { name, machine } = cluster.node(replicas.find(({ node }) => node !== worker.name)?.node);
    await patch("slurmcluster", "default", { spec: { controller: { preference: [name] } } });
    await timed(
      "the controller runs on a server",
      async () => (await activeController()) === name && (await findSlurmctld(machine)) !== undefined,
    );
    // Otherwise it would move back when the node returns.
    await patch("slurmcluster", "default", { spec: { controller: { preference: [] } } });
  }
  await timed("SLURM is ready for a failover", isFailoverReady);
  const name = await waitForValue("a controller", activeController);
  return name === worker.name ? controllerOnServer(cluster, worker) : cluster.node(name);
}

async function activeController(): Promise<string | undefined> {
  return (await slurmCluster()).status?.activeController?.node;
}
