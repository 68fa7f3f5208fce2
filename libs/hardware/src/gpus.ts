import { access, readlink } from "node:fs/promises";
import { basename, join } from "node:path";
import type { NodeCapabilities } from "@cluster-os/api";
import { listNames, readText } from "./kernel-files.ts";
import { readModel } from "./pci-names.ts";

type GpuDevice = NonNullable<NodeCapabilities["gpuDevices"]>[number];

const PCI = "sys/bus/pci/devices";
const VENDORS: Readonly<Record<string, GpuDevice["vendor"]>> = {
  "0x10de": "NVIDIA",
  "0x1002": "AMD",
  "0x8086": "Intel",
};

/** The PCI classes of VGA, 3D and other display controllers. */
const DISPLAY_CLASS = /^0x03(00|02|80)/;

/** Lists discrete GPUs, with or without a driver. */
export async function readGpus(root: string): Promise<readonly GpuDevice[]> {
  return (await readAllGpus(root)).filter(isDiscrete);
}

export function isDiscrete({ integrated }: GpuDevice): boolean {
  return integrated !== true;
}

/** Lists discrete and integrated GPUs. */
export async function readAllGpus(root: string): Promise<readonly GpuDevice[]> {
  const addresses = await listNames(join(root, PCI));
  const devices = await Promise.all(addresses.map((address) => readGpu(root, address)));
  return devices.filter((device) => device !== undefined);
}

async function readGpu(root: string, address: string): Promise<GpuDevice | undefined> {
  const path = join(root, PCI, address);
  const vendorId = (await readText(join(path, "vendor"))) ?? "";
  const vendor = VENDORS[vendorId];
  const pciClass = (await readText(join(path, "class"))) ?? "";
  if (!vendor || !DISPLAY_CLASS.test(pciClass)) return undefined;
  const device = (await readText(join(path, "device"))) ?? "unknown";
  const driver = await readlink(join(path, "driver")).then(basename, () => undefined);
  const file = await findFile(root, address, driver);
  const model = await readModel(root, vendorId, device);
  return {
    address,
    vendor,
    device,
    ...(model !== undefined && { model }),
    ...(isIntegrated(vendor, address, device) && { integrated: true }),
    ...(driver !== undefined && { driver }),
    ...(file !== undefined && { file }),
  };
}

/** Finds the GPU's compute device file, as named by its driver. A display-only driver has none. */
async function findFile(
  root: string,
  address: string,
  driver: string | undefined,
): Promise<string | undefined> {
  let file: string | undefined;
  if (driver === "nvidia") {
    const about = await readText(join(root, "proc/driver/nvidia/gpus", address, "information"));
    const minor = /^Device Minor:\s*(\d+)$/m.exec(about ?? "")?.[1];
    file = minor && `dev/nvidia${minor}`;
  } else if (["amdgpu", "i915", "xe"].includes(driver ?? "")) {
    const names = await listNames(join(root, PCI, address, "drm"));
    const render = names.find((name) => name.startsWith("renderD"));
    file = render && `dev/dri/${render}`;
  }
  // NVIDIA's device file is created from userspace, not by the kernel, so it may appear late or never.
  if (file === undefined || !(await exists(join(root, file)))) return undefined;
  return `/${file}`;
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/**
 * sysfs has no flag for this. Intel's integrated graphics are always device 2 on the first bus. AMD's have device IDs in
 * ranges of their own: 1xxx since Kaveri, and 96xx to 99xx before.
 */
function isIntegrated(vendor: GpuDevice["vendor"], address: string, device: string): boolean {
  if (vendor === "Intel") return address.startsWith("0000:00:02.");
  return vendor === "AMD" && /^0x(1|9[6-9])/.test(device);
}
