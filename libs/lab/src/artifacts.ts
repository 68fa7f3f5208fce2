import { homedir } from "node:os";
import { join } from "node:path";
import { findDebs, findTree } from "./drivers/artifact-files.ts";
import { LabError } from "./lab-error.ts";
import type { LabOptions } from "./options.ts";
import type { DriverName, QemuSpec } from "./state.ts";

/** The build outputs that `up` needs. */
export type Artifacts = NspawnArtifacts | QemuArtifacts;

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

/** The artifacts for VMs, which have their own kernel. */
export interface QemuArtifacts extends CommonArtifacts, MachineSize {
  readonly driver: "qemu";
  /** The Debian tree with QEMU. */
  readonly tools: string;
  /** A script that runs the first-boot setup once, in the image, instead of on each machine. */
  readonly finish: string;
  /** The directory in which disk images are cached by content hash. */
  readonly imageFolder: string;
}

/** The memory, CPUs and accelerator of a VM. */
export type MachineSize = Pick<QemuSpec, "memoryMib" | "processors" | "threads" | "accelerator">;

/** Finds this checkout's Debian trees and packages. If one is missing, throws a LabError with the command that builds it. */
export async function findArtifacts(
  repository: string,
  env: NodeJS.ProcessEnv,
  driver: DriverName = "nspawn",
  features: readonly string[] = [],
): Promise<Artifacts> {
  const cache =
    env["CLUSTER_OS_CACHE"] ?? join(env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "cluster-os");
  const withSlurm = driver === "nspawn" || hasSlurm(env);
  const kubernetes = env["KUBERNETES"] === "k3s" ? "k3s" : "kubeadm";
  if (kubernetes === "k3s" && driver === "qemu") {
    throw new LabError("the lab's virtual machines do not support k3s", {
      hint: "use --driver nspawn, or boot the disk image from: make image KUBERNETES=k3s",
    });
  }
  const debs = await findDebs(join(repository, "dist"), withSlurm, features, kubernetes);
  const [baseTree = "", tools = ""] = await Promise.all(
    treeBuilds(driver, env).map((build) => findTree(repository, ...build)),
  );
  if (driver === "nspawn") {
    const importImages = join(repository, "infra/image/import-container-images.sh");
    const sharesImages = env["CLUSTER_OS_LAB_SHARE_IMAGES"] !== "0";
    return {
      driver,
      baseTree,
      debs,
      cacheFolder: join(cache, "lab-root"),
      ...(sharesImages && { importImages }),
    };
  }
  return {
    driver,
    baseTree,
    tools,
    debs,
    cacheFolder: join(cache, "vm-root"),
    finish: join(repository, "infra/qemu/finish"),
    imageFolder: join(cache, "vm-disk"),
    ...machineSizeFrom(env),
  };
}

/** Returns the scripts, with arguments, that build the Debian trees for a driver. The base tree comes first. */
export function treeBuilds(
  driver: DriverName,
  env: NodeJS.ProcessEnv,
): readonly (readonly [string, ...string[]])[] {
  if (driver === "nspawn") return [["tools/root-tree/build.sh"]];
  const script = "tools/vm-image/build.sh";
  return [
    [script, hasSlurm(env) ? "slurm-machine" : "machine"],
    [script, "tools"],
  ];
}

/** Emulated nodes get cluster-os-slurm only with CLUSTER_OS_VM_SLURM=1. */
function hasSlurm(env: NodeJS.ProcessEnv): boolean {
  return env["CLUSTER_OS_VM_SLURM"] === "1";
}

/**
 * Reads the VM size from CLUSTER_OS_VM_MEMORY (MiB each), CLUSTER_OS_VM_CPUS and CLUSTER_OS_VM_THREADS (per core). KVM is used
 * only with CLUSTER_OS_VM_ACCEL=kvm, because on some hosts /dev/kvm opens but cannot boot a normal kernel.
 */
export function machineSizeFrom(env: NodeJS.ProcessEnv): MachineSize {
  const accelerator = env["CLUSTER_OS_VM_ACCEL"] || "tcg";
  if (accelerator !== "tcg" && accelerator !== "kvm")
    throw new LabError(`CLUSTER_OS_VM_ACCEL is tcg or kvm, not "${accelerator}"`);
  return {
    memoryMib: positiveInteger(env, "CLUSTER_OS_VM_MEMORY", 2048),
    processors: positiveInteger(env, "CLUSTER_OS_VM_CPUS", 2),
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
