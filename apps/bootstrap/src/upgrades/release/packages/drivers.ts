/** The GPU drivers that a rollout can install. Orders carry only a driver's name, never the names of packages. */
import { isSupportedNvidiaCard, whyNoNvidiaDriver, type GpuDriver } from "@cluster-os/api";
import { readGpus, rejectsModulesOf } from "@cluster-os/hardware";
import { architectureOf, codenameOf, type InstalledPackage } from "../../dpkg.ts";

type Gpus = Awaited<ReturnType<typeof readGpus>>;

const DKMS_CERTIFICATE = "/var/lib/dkms/mok.pub";

/** libexec/NAME-driver has the steps that follow the installation of the packages. */
export interface Driver {
  readonly vendor: Gpus[number]["vendor"];
  readonly supports: (card: Gpus[number]) => boolean;
  readonly whyNot: (card: Gpus[number]) => string | undefined;
  /** A node has the driver if the first one is installed. */
  readonly packages: readonly string[];
  /** Debian's components that have them, besides those that nodes always use. */
  readonly components: readonly string[];
}

export const DRIVERS: Readonly<Record<GpuDriver, Driver>> = {
  nvidia: {
    vendor: "NVIDIA",
    supports: isSupportedNvidiaCard,
    whyNot: whyNoNvidiaDriver,
    packages: ["nvidia-kernel-dkms", "libcuda1", "nvidia-smi"],
    components: ["contrib", "non-free"],
  },
};

/** The packages to install, with the headers from which DKMS builds the module. */
export function driverPackages(driver: GpuDriver, architecture: string): readonly string[] {
  return [...DRIVERS[driver].packages, `linux-headers-${architecture}`];
}

export function workingGpus(gpus: Gpus): number {
  return gpus.filter(({ file }) => file !== undefined).length;
}

/** How many GPUs must work after an installation: those that work now, and all that the driver supports. */
export function requiredGpus(gpus: Gpus, driver: GpuDriver | undefined): number {
  return gpus.filter((card) => card.file !== undefined || (driver && DRIVERS[driver].supports(card))).length;
}

/** Throws if the driver could not work on the node below `root`, so that the node is neither changed nor rebooted. */
export async function requireDriverFits(
  root: string,
  driver: GpuDriver,
  installed: readonly InstalledPackage[],
): Promise<void> {
  const { vendor, supports, whyNot } = DRIVERS[driver];
  const cards = await readGpus(root);
  if (!cards.some(supports))
    throw new Error(
      cards.flatMap((card) => whyNot(card) ?? []).join("; ") ||
        `it has no ${vendor} card; name only the nodes that have one`,
    );
  if ((await codenameOf(root)) !== "trixie")
    throw new Error("it does not run Debian 13; install the driver of its own distribution, and reboot");
  const kernel = `linux-image-${await architectureOf(root)}`;
  if (!installed.some(({ name }) => name === kernel))
    throw new Error(`the driver is built for Debian's standard kernel; install ${kernel} and boot it first`);
  if (await rejectsModulesOf(root, DKMS_CERTIFICATE))
    throw new Error(
      "Secure Boot would reject the driver. With a screen and a keyboard at this PC, either turn Secure Boot off in its " +
        "firmware setup, or run `sudo cluster-os gpu enroll-key` on it and follow the steps. Then try again",
    );
}
