import { LabError } from "./lab-error.ts";
import type { LabOptions } from "./options.ts";
import type { QemuSpec } from "./state.ts";

/** The build outputs that `up` needs. */
export type Artifacts = NspawnArtifacts | UmlArtifacts | QemuArtifacts;

interface CommonArtifacts {
  /** The Debian tree that the packages are installed on. See tools/root-tree and tools/vm-image. */
  readonly baseTree: string;
  /** The packages to install, in order. The resulting layers are cached by content hash in `cacheFolder`. */
  readonly debs: readonly string[];
  readonly cacheFolder: string;
}

export interface NspawnArtifacts extends CommonArtifacts {
  readonly driver: "nspawn";
  /** An optional host directory that all machines see at /mnt/shared, like a file server's export. */
  readonly sharedFolder?: string;
  /** A script that imports the packages' container images once for all nodes. Without it, each node does so when it boots. */
  readonly importImages?: string;
}

/** The artifacts for machines with their own kernel. */
export interface GuestArtifacts extends CommonArtifacts {
  /** The Debian tree with QEMU. */
  readonly tools: string;
  /** A script that runs the first-boot setup once, in the image, instead of on each machine. */
  readonly finish: string;
  /** The directory in which disk images are cached by content hash. */
  readonly imageFolder: string;
}

export interface UmlArtifacts extends GuestArtifacts, Pick<MachineSize, "memoryMib" | "processors"> {
  readonly driver: "uml";
  readonly kernel: string;
}

export interface QemuArtifacts extends GuestArtifacts, MachineSize {
  readonly driver: "qemu";
}

/** The memory, CPUs and accelerator of a VM. */
export type MachineSize = Pick<QemuSpec, "memoryMib" | "processors" | "threads" | "accelerator">;

/**
 * Reads the VM size from CLUSTER_OS_VM_MEMORY (MiB each), CLUSTER_OS_VM_CPUS and CLUSTER_OS_VM_THREADS (per core). KVM is used
 * only with CLUSTER_OS_VM_ACCEL=kvm, because on some hosts /dev/kvm opens but cannot boot a normal kernel.
 */
export function machineSizeFrom(
  env: NodeJS.ProcessEnv,
  { memoryMib = 2048, processors = 2 }: Partial<MachineSize> = {},
): MachineSize {
  const accelerator = env["CLUSTER_OS_VM_ACCEL"] || "tcg";
  if (accelerator !== "tcg" && accelerator !== "kvm")
    throw new LabError(`CLUSTER_OS_VM_ACCEL is tcg or kvm, not "${accelerator}"`);
  return {
    memoryMib: positiveInteger(env, "CLUSTER_OS_VM_MEMORY", memoryMib),
    processors: positiveInteger(env, "CLUSTER_OS_VM_CPUS", processors),
    ...("CLUSTER_OS_VM_THREADS" in env && { threads: positiveInteger(env, "CLUSTER_OS_VM_THREADS", 1) }),
    accelerator,
  };
}

function positiveInteger(env: NodeJS.ProcessEnv, name: string, fallback: number): number {
  const text = env[name];
  if (text === undefined || text === "") return fallback;
  if (!/^[1-9][0-9]{0,6}$/.test(text)) throw new LabError(`${name} is a whole number, not "${text}"`);
  return Number(text);
}

/** Reads the lab's name and state directory from CLUSTER_OS_LAB and CLUSTER_OS_LAB_DIR. */
export function labOptionsFrom(env: NodeJS.ProcessEnv): LabOptions {
  const name = env["CLUSTER_OS_LAB"];
  const stateFolder = env["CLUSTER_OS_LAB_DIR"];
  return { ...(name ? { name } : {}), ...(stateFolder ? { stateFolder } : {}) };
}
