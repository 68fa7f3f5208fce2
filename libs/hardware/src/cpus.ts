import { join } from "node:path";
import type { Architecture, NodeCapabilities } from "@cluster-os/api";
import { listNames, readText } from "./kernel-files.ts";

/** The architecture of this process, and therefore of the node's packages. */
export function hostArchitecture(): Architecture {
  return process.arch === "arm64" ? "arm64" : "amd64";
}

/** Counts the online logical CPUs from a list such as "0-3,8". Returns at least 1. */
export async function countCpus(root: string): Promise<number> {
  const online = (await readText(join(root, "sys/devices/system/cpu/online"))) ?? "";
  const count = online.split(",").reduce((sum, range) => sum + countRange(range), 0);
  return Math.max(1, count);
}

/**
 * Counts the sockets and cores that have a CPU online. If the kernel reports no topology, each CPU counts as
 * a core.
 */
export async function readCpuTopology(root: string): Promise<NonNullable<NodeCapabilities["cpuTopology"]>> {
  const directory = join(root, "sys/devices/system/cpu");
  const cpus = (await listNames(directory)).filter((name) => /^cpu\d+$/.test(name));
  const countDistinct = async (file: string): Promise<number> => {
    const values = await Promise.all(cpus.map((cpu) => readText(join(directory, cpu, "topology", file))));
    return new Set(values.filter((value) => value !== undefined)).size;
  };
  return {
    sockets: Math.max(1, await countDistinct("physical_package_id")),
    cores: (await countDistinct("thread_siblings_list")) || (await countCpus(root)),
  };
}

function countRange(range: string): number {
  const [, first, last] = /^([0-9]+)(?:-([0-9]+))?$/.exec(range) ?? [];
  return first === undefined ? 0 : Number(last ?? first) - Number(first) + 1;
}
