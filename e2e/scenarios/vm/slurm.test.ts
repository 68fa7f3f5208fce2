import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import { eventually, on, succeedsOn } from "../../support/emulated.ts";
import { endLab, MINUTE_MS } from "../../support/scenario.ts";
import { nodeStates, slurmCluster } from "../../support/slurm.ts";

const GIB = 2 ** 30;
const MEMORY_GIB = 4;
const UNIT = "slurmd.service";
const GROUP = `/sys/fs/cgroup/system.slice/${UNIT}`;
/** Prints how many bytes it has taken, each of them written. */
const takeMemory = (bytes: number): readonly string[] => ["python3", "-c", `print(len(bytearray(${bytes})))`];

// CLUSTER_OS_VM_PART=machines selects only the tests that need no Kubernetes, and SLURM needs it.
if (process.env["CLUSTER_OS_VM_PART"] !== "machines")
  describe("SLURM on a machine with a kernel of its own", describeSlurmLimits);

/** One machine: lab machines, on their host's kernel, have no control groups of version 2, by which systemd holds a unit to its limits. */
function describeSlurmLimits(this: Mocha.Suite): void {
  this.timeout(40 * MINUTE_MS);
  // What comes later needs what came before.
  this.bail(true);

  /** In emulation a step of a job takes a while. */
  const srun = (...command: readonly string[]): readonly string[] => [
    ...["srun", "--immediate=300", "--chdir=/tmp"],
    ...command,
  ];
  const property = (name: string): Promise<string> =>
    on(1, "systemctl", "show", `--property=${name}`, "--value", UNIT);

  before("it gets its power", async () => {
    process.env["CLUSTER_OS_VM_SLURM"] = "1";
    process.env["CLUSTER_OS_VM_MEMORY"] = String(MEMORY_GIB * 1024);
    await must(["down"]);
    await must(["up", "--driver", "qemu", "--nodes", "1", "--max-servers", "1", "--no-wait"]);
  });

  after(endLab);

  it("takes jobs, as a cluster of one", async () => {
    const isIdle = async (): Promise<boolean> => (await nodeStates(1))?.["idle"] === 1;
    await eventually("an idle node", isIdle, 30 * MINUTE_MS);
    expect(await on(1, ...srun("hostname"))).to.equal(await on(1, "hostname"));
  });

  it("switches to unconfined jobs, which slurmd's unit limits together", async () => {
    await patch("slurmcluster", "default", { spec: { jobConfinement: "Disabled" } });
    const hasSwitched = async (): Promise<boolean> =>
      (await slurmCluster()).status?.jobConfinement?.mode === "Disabled" &&
      (await nodeStates(1))?.["idle"] === 1;
    await eventually("the switch", hasSwitched, 15 * MINUTE_MS);
    expect(await on(1, ...srun("cat", "/proc/self/cgroup"))).to.contain(UNIT);
  });

  it("leaves a processor to the rest, and shows jobs only theirs", async () => {
    expect(await on(1, "nproc")).to.equal("2");
    expect(await on(1, ...srun("nproc"))).to.equal("1");
    expect(await on(1, "cat", `${GROUP}/cpuset.cpus.effective`)).to.equal("1");
  });

  it("ends a job that takes more memory than jobs have, and nothing else", async () => {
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
