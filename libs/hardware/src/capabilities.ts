import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { NodeCapabilities } from "@cluster-os/api";
import { readDisks } from "./disks.ts";
import { isDiscrete, readAllGpus } from "./gpus.ts";
import { readLinks } from "./links.ts";
import { readMemoryBytes } from "./memory.ts";
import { countCpus, hostArchitecture, readCpuTopology } from "./cpus.ts";

const MIB = 2 ** 20;
const JOBS_TMP = "var/lib/slurm-tmp";

/** The total size, not the free space. It is rounded, because on ZFS and Btrfs even that varies. Zero without SLURM. */
async function readTmpDiskMib(root: string): Promise<number> {
  const { blocks, bsize } = await statfs(join(root, JOBS_TMP)).catch(() => ({ blocks: 0, bsize: 0 }));
  return Math.floor((blocks * bsize) / 2 ** 30) * 1024;
}

/** Reads the hardware of the host whose file system is at `root`, normally "/". */
export async function readCapabilities(root: string): Promise<NodeCapabilities> {
  const gpuDevices = await readAllGpus(root);
  const tmpDiskMib = await readTmpDiskMib(root);
  return {
    architecture: hostArchitecture(),
    cpu: await countCpus(root),
    cpuTopology: await readCpuTopology(root),
    memory: `${Math.floor((await readMemoryBytes(root)) / MIB)}Mi`,
    ...(tmpDiskMib > 0 && { tmpDiskMib }),
    gpus: gpuDevices.filter(isDiscrete).length,
    gpuDevices: [...gpuDevices],
    disks: [...(await readDisks(root))],
    links: [...(await readLinks(root))],
  };
}
