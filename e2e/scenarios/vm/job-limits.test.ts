/** One guest without Kubernetes. The test takes node-agent's part: it installs the rendered files and starts the packaged slurmd unit. */
import type { Machine } from "@cluster-os/lab";
import { renderConfig, slurmdVariables, type SlurmNode } from "@cluster-os/slurm";
import { expect } from "chai";
import { plugDummyGpus } from "../../support/dummy-gpus.ts";
import { eventually, lab, on, succeedsOn } from "../../support/emulated.ts";
import {
  itLeavesNoProcesses,
  itLimitsGpus,
  itLimitsMemory,
  outputOf,
  sbatch,
  waitForState,
} from "../../support/job-limits.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";

const NODE: SlurmNode = {
  name: "guest",
  labels: {},
  cpus: 6,
  topology: { sockets: 1, cores: 3 },
  memoryMib: 3600,
  gpus: ["Tesla T4", "GeForce RTX 3090", "GeForce RTX 3090"].map((model, index) => ({
    address: `0000:0${index + 1}:00.0`,
    vendor: "NVIDIA",
    model,
    file: `/dev/nvidia${index}`,
  })),
};
/** Five of the six threads, which is two whole cores, and 900 MiB. */
const SPEC = {
  jobConfinement: "Enabled",
  resources: { cpuPercent: 90, memoryPercent: 25, gpuPercent: 60 },
  extraConfiguration: [{ name: "MessageTimeout", value: "60" }],
};
const GUEST = {
  CLUSTER_OS_VM_SLURM: "1",
  CLUSTER_OS_VM_MEMORY: "4096",
  CLUSTER_OS_VM_CPUS: "6",
  CLUSTER_OS_VM_THREADS: "2",
};
const SCOPE = `/system.slice/${NODE.name}_slurmstepd.scope`;
const CONTROLLER = "/var/lib/slurm/controller";
const SHOW_CPUS = "grep Cpus_allowed_list /proc/self/status | cut -f2";

/** SLURM resolves names only on a host that has an address other than 127.0.0.1. */
const START = String.raw`
ip address replace 192.0.2.1/32 dev lo
printf '192.0.2.1 slurmctl\n0.0.0.0 anyaddr\n' >>/etc/hosts
hostname slurmctl
head -c 128 /dev/urandom | install --owner=munge --mode=0400 /dev/stdin /etc/munge/munge.key
systemctl start munge.service
systemd-run --unit=test-slurmctld --uid=slurm --setenv=SLURM_CONF=${CONTROLLER}/slurm.conf /usr/sbin/slurmctld -D
systemctl start --no-block slurmd.service
`;

let machine: Machine;
/** The output of `slurmd -C`. */
let detected = "";
const node = () => ({ machine, name: NODE.name });

const cluster = scenario({ nodes: 1, capabilities: ["shipped-kernel"], env: GUEST, minutes: 15, diskGib: 2 });

if (process.env["CLUSTER_OS_VM_PART"] !== "machines")
  describe("job limits with cgroup v2 and hyper-threads", function () {
    this.timeout(5 * MINUTE_MS);

    before(async function () {
      this.timeout(30 * MINUTE_MS);
      await boot();
      await startSlurm();
    });

    after(tearDownLab);

    itLimitsMemory(node, node);
    itLeavesNoProcesses(node);
    itLimitsGpus(node);
    itBindsToCores();

    it("keeps a job and the total limit when systemd reloads and slurmd restarts", async () => {
      const job = await sbatch(node(), "sleep 600");
      await waitForState(node(), job, "RUNNING");
      await on(1, "sh", "-ec", "systemctl daemon-reload; systemctl restart slurmd.service");
      const [cgroup, limit] = await outputOf(
        node(),
        `cat /proc/self/cgroup /sys/fs/cgroup${SCOPE}/memory.max`,
      );
      expect(cgroup).to.contain(`0::${SCOPE}/job_`);
      expect(Number(limit)).to.equal(900 * 2 ** 20);
      await waitForState(node(), job, "RUNNING");
      await on(1, "scancel", job);
    });
  });

function itBindsToCores(): void {
  it("registers the topology that slurmd finds, and withholds one whole core", async () => {
    expect(detected).to.contain("SocketsPerBoard=1 CoresPerSocket=3 ThreadsPerCore=2");
    expect(await on(1, "sinfo", "--noheader", "--format=%z")).to.equal("1:3:2");
    expect(await outputOf(node(), `taskset --cpu-list 0-5 ${SHOW_CPUS}`, "--exclusive")).to.deep.equal([
      "0-3",
    ]);
  });

  it("keeps a job with one CPU on one core, even if it widens its affinity", async () => {
    const [cpus] = await outputOf(node(), `taskset --cpu-list 0-5 ${SHOW_CPUS}`, "--cpus-per-task=1");
    expect(cpus).to.be.oneOf(["0-1", "2-3"]);
  });

  it("follows --hint=nomultithread and --cpu-bind", async () => {
    expect(await outputOf(node(), SHOW_CPUS, "--ntasks=2", "--hint=nomultithread")).to.have.members([
      "0",
      "2",
    ]);
    expect(await outputOf(node(), SHOW_CPUS, "--ntasks=4", "--cpu-bind=threads")).to.have.members([
      "0",
      "1",
      "2",
      "3",
    ]);
  });
}

async function boot(): Promise<void> {
  await cluster.boot("--no-wait");
  machine = await lab.machine(1);
  await eventually("SSH", () => succeedsOn(1, "true"), 10 * MINUTE_MS);
  await on(1, "systemctl", "mask", "--runtime", "--now", "cluster-os-bootstrap", "kubelet", "containerd");
}

async function startSlurm(): Promise<void> {
  const { files, nodes } = renderConfig("default", SPEC, [NODE]);
  const write = (path: string, text: string): Promise<string> =>
    machine.run(["install", "-D", "--mode=0644", "/dev/stdin", path], { stdin: Buffer.from(text) });
  for (const [name, text] of Object.entries(files)) await write(`${CONTROLLER}/${name}`, text);
  const variables = slurmdVariables(NODE.name, nodes[NODE.name] ?? expect.fail("the node has no settings"));
  await write("/var/lib/cluster-os/slurmd.env", `${variables.join("\n")}\n`);
  // It crashes while the dummy GPUs are plugged in.
  detected = await on(1, "slurmd", "-C");
  await plugDummyGpus(machine);
  await on(1, "sh", "-ec", START);
  await eventually("an idle node", async () => (await nodeStates(1))?.["idle"] === 1, 3 * MINUTE_MS);
}
