import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { plugDummyGpus, unplugDummyGpus } from "../../support/dummy-gpus.ts";
import {
  itLeavesNoProcesses,
  itLimitsGpus,
  itLimitsMemory,
  outputOf,
  sbatch,
  waitForState,
} from "../../support/job-limits.ts";
import type { LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { jobState, MPI_PROGRAM, nodeStates, slurmCluster } from "../../support/slurm.ts";
import { STORAGE_NODES, StorageCluster } from "../storage/cluster.ts";
import { itSharesGpus } from "./shared-gpus.part.ts";

const WAIT_MS = 2.5 * MINUTE_MS;
const node = (): LabNode => cluster.three()[2];
const showNode = (): Promise<string> => node().machine.run(["scontrol", "show", "node", node().name]);
const setSpec = (spec: object): Promise<void> => patch("slurmcluster", "default", { spec });

const cluster = scenario(
  { ...STORAGE_NODES, capabilities: ["host-files"], minutes: 15, diskGib: 16, group: "cluster" },
  StorageCluster,
);

describe("job confinement", function () {
  this.timeout(6 * MINUTE_MS);

  before(async function () {
    this.timeout(20 * MINUTE_MS);
    await cluster.boot();
    await cluster.becomeHealthy();
  });

  after(tearDownLab);

  describe("limits", describeLimits);
  describe("dummy GPUs (disruptive)", describeGpus);
  describe("shared GPUs (disruptive)", describeSharedGpus);
  describe("the switch (disruptive)", describeSwitch);
});

function describeLimits(): void {
  itLimitsMemory(node, () => cluster.three()[1]);
  itLeavesNoProcesses(node);

  it("gives --cpus-per-task=1 one core, even if the job widens its affinity", async () => {
    const threads = /ThreadsPerCore=(\d+)/.exec(await showNode())?.[1];
    const script = "nproc; taskset --cpu-list 0-$(($(nproc --all) - 1)) nproc";
    expect(await outputOf(node(), script, "--cpus-per-task=1")).to.deep.equal([threads, threads]);
    expect(await outputOf(node(), "nproc", "--hint=nomultithread")).to.deep.equal(["1"]);
  });

  it("limits all jobs together to their share of the memory", async () => {
    const { name } = node();
    const v1 = `/sys/fs/cgroup/memory/slurm_${name}/memory.limit_in_bytes`;
    const v2 = `/sys/fs/cgroup/system.slice/${name}_slurmstepd.scope/memory.max`;
    const [limit, ...cgroups] = await outputOf(node(), `cat ${v1} || cat ${v2}; cat /proc/self/cgroup`);
    expect(await showNode()).to.contain(`RealMemory=${Number(limit) / 2 ** 20} `);
    expect(cgroups.join()).to.match(new RegExp(`memory:/slurm_${name}/|/${name}_slurmstepd.scope/`));
  });

  it("runs MPI across the nodes", async () => {
    expect(await outputOf(node(), `exec python3 -c '${MPI_PROGRAM}'`, "--nodes=3")).to.deep.equal(["3 3 3"]);
  });
}

/** Gives a node the dummy GPUs for the tests of the suite, and waits until it has registered these resources. */
function useDummyGpus(node: () => LabNode, shardsPerGpu: number | null, registered: string): void {
  const waitForGres = (gres: string): Promise<void> =>
    eventually(
      `Gres=${gres}`,
      async () =>
        expect(await node().machine.run(["scontrol", "show", "node", node().name]))
          .to.contain(`Gres=${gres}\n`)
          .and.contain("State=IDLE+DYNAMIC_NORM "),
      WAIT_MS,
    );
  /** As at boot. */
  const detect = (): Promise<string> =>
    node().machine.run(["systemctl", "restart", "cluster-os-slurm-gpus", "cluster-os-node-agent"]);

  before(async () => {
    await setSpec({ resources: { gpuPercent: 60, shardsPerGpu } });
    await plugDummyGpus(node().machine);
    await detect();
    await waitForGres(registered);
  });

  after(async () => {
    // The health check drains a node whose GPU has vanished since the boot.
    await node().machine.run(["systemctl", "stop", "cluster-os-node-agent"]);
    await node().machine.run(["rm", "--force", "/run/cluster-os-slurm-node/gpus.json"]);
    await unplugDummyGpus(node().machine);
    await detect();
    await waitForGres("(null)").finally(() =>
      setSpec({ resources: { gpuPercent: null, shardsPerGpu: null } }),
    );
  });
}

function describeSharedGpus(): void {
  let worker: LabNode;
  before("a node other than the controller is chosen", async () => {
    const controller = (await slurmCluster()).status?.activeController?.node;
    worker = cluster.nodes.find(({ name }) => name !== controller) ?? expect.fail("there is no other node");
  });
  useDummyGpus(() => worker, 4, "gpu:t4:1,gpu:rtx_3090:1,withheld:1,shard:t4:4,shard:rtx_3090:4");
  itLimitsGpus(() => worker);
  itSharesGpus(cluster, () => worker);
}

function describeGpus(): void {
  useDummyGpus(node, null, "gpu:t4:1,gpu:rtx_3090:1,withheld:1");
  itLimitsGpus(node);

  it("doctor names the card without a driver", async () => {
    const { stdout } = await node().machine.exec(["cluster-os", "doctor"]);
    expect(stdout.replaceAll(/\s+/g, " ")).to.contain("GeForce RTX 4090 at 0000:04:00.0 has no driver");
  });
}

function describeSwitch(): void {
  const waitFor = (jobConfinement: object, states: object): Promise<void> =>
    eventually(
      JSON.stringify(jobConfinement),
      async () => {
        expect((await slurmCluster()).status?.jobConfinement).to.deep.equal(jobConfinement);
        expect(await nodeStates(node().machine.number)).to.deep.equal(states);
      },
      WAIT_MS,
    );
  const isConfined = "grep -q /job_ /proc/self/cgroup";

  after(async () => {
    await node().machine.run(["scancel", "--name=switch"]);
    await setSpec({ jobConfinement: "Enabled" });
    await waitFor({ mode: "Enabled" }, { idle: cluster.nodes.length });
    await setSpec({ jobConfinement: null });
  });

  it("waits for a running job, and then confines the job that was queued meanwhile", async () => {
    await setSpec({ jobConfinement: "Disabled" });
    await waitFor({ mode: "Disabled" }, { idle: cluster.nodes.length });
    const running = await sbatch(node(), `${isConfined} || sleep 600`, "--job-name=switch");
    await waitForState(node(), running, "RUNNING");

    await setSpec({ jobConfinement: "Enabled" });
    await waitFor(
      { mode: "Disabled", waitingFor: "running jobs to end" },
      { draining: 1, drained: cluster.nodes.length - 1 },
    );
    const queued = await sbatch(node(), isConfined, "--job-name=switch");
    expect(await jobState(node().machine, running)).to.equal("RUNNING");

    await node().machine.run(["scancel", running]);
    await waitFor({ mode: "Enabled" }, { idle: cluster.nodes.length });
    await waitForState(node(), queued, "COMPLETED");
  });
}
