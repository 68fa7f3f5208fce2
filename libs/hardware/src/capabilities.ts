import type { NodeCapabilities } from "@cluster-os/api";
import { readDisks } from "./disks.ts";
import { isDiscrete, readAllGpus } from "./gpus.ts";
import { readLinks } from "./links.ts";
import { readMemoryBytes } from "./memory.ts";
import { countCpus, hostArchitecture, readCpuTopology } from "./cpus.ts";

const MIB = 2 ** 20;

/** Reads the hardware of the host whose file system is at `root`, normally "/". */
export async function readCapabilities(root: string): Promise<NodeCapabilities> {
  const gpuDevices = await readAllGpus(root);
  return {
    architecture: hostArchitecture(),
    cpu: await countCpus(root),
    cpuTopology: await readCpuTopology(root),
    memory: `${Math.floor((await readMemoryBytes(root)) / MIB)}Mi`,
    gpus: gpuDevices.filter(isDiscrete).length,
    gpuDevices: [...gpuDevices],
    disks: [...(await readDisks(root))],
    links: [...(await readLinks(root))],
  };
}
