import { storageCacheMib } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import { timed } from "../../support/scenario.ts";
import { nodeStates, onMachine, slurmCluster } from "../../support/slurm.ts";

const GREEDY = "print(len(bytearray(2 ** 30)))";
const MIB = 2 ** 20;
/** The kubelet's evictionHard threshold, which is subtracted from the allocatable memory. */
const EVICTION_MIB = 100;
/** What the default split reserves for the system. A fixed percentage for jobs reserves nothing. */
const SYSTEM_MIB = 1472;
/** Prints the kernel's memory limit for all pods together, with either cgroup version and either cgroup driver. */
const PODS_LIMIT =
  "cat /sys/fs/cgroup/kubepods*/memory.max 2> /dev/null || cat /sys/fs/cgroup/memory/kubepods*/memory.limit_in_bytes";
/** Exists where systemd enforces a unit's memory limit. In lab machines on a cgroup v1 host, it does not. */
const SLURMD_LIMIT_FILE = "/sys/fs/cgroup/system.slice/slurmd.service/memory.max";

/**
 * Tests how a node's resources are split between jobs and pods. Lab machines have a few gigabytes each. All nodes must be idle.
 */
export function describeShare(machine: () => Machine, nodes: number): void {
  const property = (name: string): Promise<string> =>
    onMachine(machine().number, "systemctl", "show", `--property=${name}`, "--value", "slurmd.service");
  const memoryMax = async (): Promise<number> => Number(await property("MemoryMax"));
  const isEnforced = async (): Promise<boolean> =>
    (await clusterOs(["shell", machine().name, "--", "test", "-e", SLURMD_LIMIT_FILE])).exitCode === 0;
  /** Returns this node's RealMemory in SLURM, or NaN while the node is not registered. */
  const countedMib = async (): Promise<number> => {
    const node = await onMachine(machine().number, "hostname");
    const { stdout } = await clusterOs(["shell", machine().name, "--", "scontrol", "show", "node", node]);
    return Number(/RealMemory=(\d+)/.exec(stdout)?.[1]);
  };
  const defaultMib = async (): Promise<number> => {
    const config = await onMachine(machine().number, "scontrol", "show", "config");
    return Number(/^DefMemPerCPU\s+= (\d+)/m.exec(config)?.[1]);
  };
  const greedy = async () => {
    const node = await onMachine(machine().number, "hostname");
    const command = ["srun", "--immediate=60", "--chdir=/tmp", `--nodelist=${node}`, "python3", "-c", GREEDY];
    return clusterOs(["shell", machine().name, "--", ...command]);
  };

  it("the memory limit of jobs follows the spec", async function () {
    const before = memoryPercentOf((await slurmCluster()).spec);
    const bytes = await memoryMax();
    await setMemoryPercent(1);
    try {
      await timed("a smaller limit", async () => (await memoryMax()) < bytes / 10);
      await timed("SLURM has the new limit", async () => (await countedMib()) * MIB < bytes / 10);
      await timed("all idle", async () => (await nodeStates(machine().number))?.["idle"] === nodes);
      if (await isEnforced()) await expectOnlyGreedyJobKilled();
      else
        console.log("        (enforcement not tested: systemd on these machines has no memory controller)");
    } finally {
      await setMemoryPercent(before);
    }
    await timed("the original limit", async () => (await memoryMax()) === bytes);
    await timed("SLURM has the original limit", async () => (await countedMib()) * MIB === bytes);
    await timed("all idle", async () => (await nodeStates(machine().number))?.["idle"] === nodes);
    // A job without --mem is limited to DefMemPerCPU, which changes only when slurmctld loads the new configuration.
    await timed("the default memory of a job", async () => (await defaultMib()) * MIB > 2 ** 30);
    expect((await greedy()).stdout.trim()).to.equal(String(2 ** 30));
  });

  it("a new partition includes its nodes, although they registered before it existed", async () => {
    const before = (await slurmCluster()).spec as { readonly partitions?: readonly object[] } | undefined;
    const node = await onMachine(machine().number, "hostname");
    const partitionNodes = () =>
      onMachine(machine().number, "sinfo", "--partition=some", "--noheader", "--format=%N");
    await setSpec({ partitions: [{ name: "all" }, { name: "some", nodes: [node] }] });
    try {
      await timed("the partition has its node", async () => (await partitionNodes()) === node);
      const command = ["srun", "--partition=some", "--immediate=60", "--chdir=/tmp", "hostname"];
      expect(await onMachine(machine().number, ...command)).to.equal(node);
    } finally {
      await setSpec({ partitions: before?.partitions ?? null });
    }
    await timed("it is gone", async () => (await partitionNodes()) === "");
  });

  it("with a fixed split, pods get the rest, in both the scheduler and the kernel, and their share follows the spec", async function () {
    const before = memoryPercentOf((await slurmCluster()).spec);
    const name = await onMachine(machine().number, "hostname");
    const isApplied = async (percent = before): Promise<boolean> => {
      const { capacity, allocatable } = await resourcesOf(name);
      const hostMib = SYSTEM_MIB + storageCacheMib(capacity.memoryMib);
      const takenMib = (await memoryMax()) / MIB + (percent === undefined ? hostMib : 0);
      const limit = Number(await onMachine(machine().number, "sh", "-c", PODS_LIMIT)) / MIB;
      return (
        isNear(allocatable.memoryMib, capacity.memoryMib - takenMib - EVICTION_MIB) &&
        isNear(limit, capacity.memoryMib - takenMib)
      );
    };
    await setSpec({ sharing: "Fixed" });
    await timed("the kubelet has the reservation", isApplied);
    const { capacity, allocatable } = await resourcesOf(name);
    expect(allocatable.cpus).to.be.at.least(1).and.below(capacity.cpus);
    await expectUnschedulable(Math.ceil(capacity.memoryMib / 2));
    const restarts = await restartsOn(name);
    await setMemoryPercent(1);
    try {
      await timed("a smaller share of jobs", async () => {
        const { allocatable: now } = await resourcesOf(name);
        return now.memoryMib > capacity.memoryMib * 0.9 && (await isApplied(1));
      });
    } finally {
      await setMemoryPercent(before);
    }
    await timed("the original share", async () => {
      const { allocatable: now } = await resourcesOf(name);
      return now.memoryMib === allocatable.memoryMib && (await isApplied());
    });
    expect(await restartsOn(name), "container restarts").to.equal(restarts);
    await setSpec({ sharing: "Pool" });
    await timed("the pool again", async () => (await countedMib()) > capacity.memoryMib * 0.8);
    await timed("all idle", async () => (await nodeStates(machine().number))?.["idle"] === nodes);
  });

  async function expectOnlyGreedyJobKilled(): Promise<void> {
    expect(await memoryMax()).to.be.lessThan(2 ** 30);
    const slurmd = await property("MainPID");
    const { exitCode, stdout } = await greedy();
    expect(exitCode).not.to.equal(0);
    expect(stdout).to.equal("");
    await onMachine(machine().number, "srun", "--chdir=/tmp", `--nodes=${nodes}`, "true");
    expect(await property("MainPID")).to.equal(slurmd);
  }
}

/** Sets the jobs' share of the memory. Undefined restores the default. */
async function setMemoryPercent(memoryPercent: number | undefined): Promise<void> {
  await setSpec({ resources: { memoryPercent: memoryPercent ?? null } });
}

async function setSpec(spec: object): Promise<void> {
  const patch = JSON.stringify({ spec });
  await must(["kubectl", "patch", "slurmcluster", "default", "--type=merge", "--patch", patch]);
}

function memoryPercentOf(spec: unknown): number | undefined {
  return (spec as { readonly resources?: { readonly memoryPercent?: number } } | undefined)?.resources
    ?.memoryPercent;
}

interface Resources {
  readonly cpus: number;
  readonly memoryMib: number;
}

async function resourcesOf(
  name: string,
): Promise<{ readonly capacity: Resources; readonly allocatable: Resources }> {
  type Quantities = Readonly<Record<"cpu" | "memory", string>>;
  const { status } = await kubectlJson<{
    readonly status: { readonly capacity: Quantities; readonly allocatable: Quantities };
  }>("get", "node", name);
  const read = ({ cpu, memory }: Quantities): Resources => ({
    cpus: cpu.endsWith("m") ? Number.parseInt(cpu, 10) / 1000 : Number(cpu),
    memoryMib: Number.parseInt(memory, 10) / 1024,
  });
  return { capacity: read(status.capacity), allocatable: read(status.allocatable) };
}

/** SLURM counts whole mebibytes, and the kernel whole pages. */
function isNear(oneMib: number, otherMib: number): boolean {
  return Math.abs(oneMib - otherMib) < 2;
}

/** Expects that a pod with this request cannot be scheduled. It would fit if jobs had no share of the nodes. */
async function expectUnschedulable(memoryMib: number): Promise<void> {
  const pod = "beyond-the-rest";
  const requests = { memory: `${memoryMib}Mi` };
  const spec = { containers: [{ name: "greedy", image: "registry.local/none", resources: { requests } }] };
  const object = { apiVersion: "v1", kind: "Pod", metadata: { name: pod, namespace: "default" }, spec };
  await must(["kubectl", "apply", "--filename=-"], { input: JSON.stringify(object) });
  try {
    let message = "";
    await timed("the scheduler's message", async () => {
      const { status } = await kubectlJson<{
        readonly status: {
          readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
        };
      }>("get", "pod", pod);
      message = status.conditions?.find(({ type }) => type === "PodScheduled")?.message ?? "";
      return message !== "";
    });
    expect(message).to.include("Insufficient memory");
  } finally {
    await must(["kubectl", "delete", "pod", pod, "--wait=false"]);
  }
}

/** Counts the container restarts of a node's pods. */
async function restartsOn(name: string): Promise<number> {
  const { items } = await kubectlJson<{
    readonly items: readonly {
      readonly status: { readonly containerStatuses?: readonly { readonly restartCount: number }[] };
    }[];
  }>("get", "pods", "--all-namespaces", `--field-selector=spec.nodeName=${name}`);
  return items
    .flatMap(({ status }) => status.containerStatuses ?? [])
    .reduce((sum, { restartCount }) => sum + restartCount, 0);
}
