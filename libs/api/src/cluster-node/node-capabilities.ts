import { z } from "zod";
import { listMap } from "../resources/lists.ts";
import { Architecture } from "./architecture.ts";

const Quantity = z.string().regex(/^[0-9]+(Ki|Mi|Gi|Ti)?$/);

/**
 * The path of a GPU device file. The pattern is strict, because nodes report the path themselves and it is
 * written into a configuration that all nodes read.
 */
export const GPU_FILE = /^\/dev\/(nvidia|dri\/renderD)[0-9]{1,4}$/;

const Gpu = z.object({
  address: z.string().describe("PCI address, for example 0000:65:00.0."),
  vendor: z.enum(["NVIDIA", "AMD", "Intel"]).describe("GPU vendor."),
  device: z.string().describe("PCI device ID, for example 0x2330."),
  model: z
    .string()
    .max(128)
    .optional()
    .describe("Model name from the PCI ID database, for example GeForce RTX 3090."),
  integrated: z.boolean().optional().describe("Whether the GPU is integrated into the CPU."),
  driver: z.string().optional().describe("Kernel driver bound to the GPU. Absent if there is none."),
  file: z
    .string()
    .regex(GPU_FILE)
    .optional()
    .describe("Compute device file, for example /dev/nvidia0. If absent, SLURM does not offer the GPU."),
});

const Disk = z.object({
  name: z.string().describe("Kernel name, for example nvme0n1."),
  sizeBytes: z.int().min(0).describe("Size in bytes."),
  rotational: z.boolean().describe("Whether the disk is rotational."),
  model: z.string().optional().describe("Model name."),
});

const Link = z.object({
  name: z.string().describe("Interface name, for example eth0."),
  mac: z.string().optional().describe("MAC address."),
  mtu: z.int().min(0).describe("MTU in bytes."),
  speedMbps: z
    .int()
    .min(0)
    .optional()
    .describe("Link speed in Mbit/s. Absent if the driver does not report it."),
});

/** A node's hardware. Only the links change while the node runs. */
export const NodeCapabilities = z.object({
  architecture: Architecture.optional().describe("CPU architecture. Absent on older nodes, which are amd64."),
  cpu: z.int().min(0).describe("Number of logical CPUs."),
  cpuTopology: z
    .object({
      sockets: z.int().min(1).describe("Number of CPU sockets."),
      cores: z.int().min(1).describe("Number of physical cores in all packages."),
    })
    .optional()
    .describe("How the logical CPUs are arranged."),
  memory: Quantity.describe("Total memory, for example 64319Mi."),
  tmpDiskMib: z
    .int()
    .min(1)
    .optional()
    .describe("Size of the file system of the jobs' TMPDIR in MiB, rounded down to whole GiB."),
  gpus: z.int().min(0).describe("Number of compute-capable GPUs, excluding integrated graphics."),
  gpuDevices: listMap(Gpu, ["address"], 64, "GPUs of the node."),
  disks: listMap(Disk, ["name"], 256, "Disks, excluding partitions, RAM disks and loop devices."),
  links: listMap(Link, ["name"], 64, "Network interfaces, excluding those of containers and the mesh."),
});
export type NodeCapabilities = z.infer<typeof NodeCapabilities>;
