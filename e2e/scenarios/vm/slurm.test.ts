import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { eventually, on, SLOW_POLL_MS, succeedsOn } from "../../support/emulated.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { nodeStates, slurmCluster } from "../../support/slurm.ts";

const GIB = 2 ** 30;
const MEMORY_GIB = 4;
const UNIT = "slurmd.service";
const GROUP = `/sys/fs/cgroup/system.slice/${UNIT}`;
/** Allocates and writes this many bytes, and prints their number. */
const takeMemory = (bytes: number): readonly string[] => ["python3", "-c", `print(len(bytearray(${bytes})))`];

const cluster = scenario({
  nodes: 1,
  capabilities: ["shipped-kernel"],
  up: ["--max-servers", "1"],
  env: { CLUSTER_OS_VM_SLURM: "1", CLUSTER_OS_VM_MEMORY: String(MEMORY_GIB * 1024) },
  // While the add-ons start, an emulated server can miss kubectl's fixed limit of 10 s for the TLS handshake.
  waits: { outageMs: 5 * MINUTE_MS },
  minutes: 30,
  diskGib: 2,
  group: "long",
});

// CLUSTER_OS_VM_PART=machines selects only the tests that need no Kubernetes, and SLURM needs it.
if (process.env["CLUSTER_OS_VM_PART"] !== "machines")
  describe("SLURM in a virtual machine with its own kernel", describeSlurmLimits);

/**
 * Uses one VM, because lab containers share the host's kernel and lack cgroup v2, which systemd needs to enforce a unit's limits.
 */
function describeSlurmLimits(this: Mocha.Suite): void {
  this.timeout(40 * MINUTE_MS);
  // Each test builds on the ones before it.
  this.bail(true);

  /** A job step is slow under emulation. */
  const srun = (...command: readonly string[]): readonly string[] => [
    ...["srun", "--immediate=300", "--chdir=/tmp"],
    ...command,
  ];
  const property = (name: string): Promise<string> =>
    on(1, "systemctl", "show", `--property=${name}`, "--value", UNIT);

  before("the machine is powered on", async () => {
    await cluster.boot("--no-wait");
  });

  after(tearDownLab);

  it("runs jobs as a single-node cluster", async () => {
    const isIdle = async (): Promise<boolean> => (await nodeStates(1))?.["idle"] === 1;
    await eventually("an idle node", isIdle, 30 * MINUTE_MS, SLOW_POLL_MS);
    expect(await on(1, ...srun("hostname"))).to.equal(await on(1, "hostname"));
  });

  it("switches to unconfined jobs, which slurmd's unit limits together", async () => {
    await patch("slurmcluster", "default", { spec: { jobConfinement: "Disabled", sharing: "Fixed" } });
    const hasSwitched = async (): Promise<boolean> =>
      (await slurmCluster()).status?.jobConfinement?.mode === "Disabled" &&
      (await nodeStates(1))?.["idle"] === 1;
    await eventually("the switch", hasSwitched, 15 * MINUTE_MS, SLOW_POLL_MS);
    expect(await on(1, ...srun("cat", "/proc/self/cgroup"))).to.contain(UNIT);
  });

  it("reserves one CPU for the system, and shows jobs only their own", async () => {
    expect(await on(1, "nproc")).to.equal("2");
    expect(await on(1, ...srun("nproc"))).to.equal("1");
    expect(await on(1, "cat", `${GROUP}/cpuset.cpus.effective`)).to.equal("1");
  });

  it("kills a job that exceeds the jobs' memory share, and nothing else", async () => {
    const bytes = Number(await property("MemoryMax"));
    expect(bytes).to.be.within(GIB / 2, (MEMORY_GIB - 2) * GIB);
    expect(Number(await on(1, "cat", `${GROUP}/memory.max`))).to.equal(bytes);
    const slurmd = await property("MainPID");
    expect(await succeedsOn(1, ...srun(...takeMemory(bytes + GIB / 2)))).to.equal(false);
    expect(await on(1, "dmesg")).to.match(/Memory cgroup out of memory: Killed process \d+ \(python3\)/);
    expect(await on(1, ...srun(...takeMemory(GIB / 2)))).to.equal(String(GIB / 2));
    expect(await property("MainPID")).to.equal(slurmd);
  });
}
