import type { CgroupMode } from "./state.ts";

/** The host's kernel modules that a lab can need, with the reason. */
const MODULES = {
  overlay: "the machines' root needs",
  tun: "emulated NICs and WireGuard in user space need",
  fuse: "ceph-fuse needs",
  br_netfilter: "Services and NetworkPolicies need",
};
export type KernelModule = keyof typeof MODULES;

/** What a driver needs from the host, beyond what every lab does. */
export interface HostNeeds {
  readonly programs: readonly string[];
  readonly modules: readonly KernelModule[];
  /** Whether machines use the host's cgroups, devices and file system as their own. */
  readonly sharesKernel: boolean;
}

/** The results of probing the host. */
export interface HostInfo {
  readonly isRoot: boolean;
  /** Required programs that are not on the PATH. */
  readonly missingPrograms: readonly string[];
  /** Required modules that are not built in and cannot be loaded. */
  readonly missingModules: readonly KernelModule[];
  readonly canUnshare: boolean;
  readonly canAddVeth: boolean;
  readonly canAddBridge: boolean;
  readonly hasIpv6: boolean;
  readonly cgroupMode: CgroupMode | undefined;
  /** Permission bits of /dev/null. */
  readonly nullMode: number;
  /** Free bytes on the file system with the machines' disks. */
  readonly freeBytes: number;
  /** MemAvailable, in bytes. */
  readonly availableBytes: number;
}

/** The machines that the host must be able to run. */
export interface Workload {
  readonly needs: HostNeeds;
  readonly machines: number;
  /** The memory that each machine allocates at startup. VMs only. */
  readonly memoryBytes?: number;
  /** The feature packages on the machines, such as "storage". */
  readonly features?: readonly string[];
  /** The bytes of shared storage on the first machines. */
  readonly storageSizes?: readonly number[];
  /** Whether each node stores its own container images instead of sharing those in the cache. */
  readonly copiesImages?: boolean;
}

export interface Problem {
  readonly what: string;
  readonly hint: string;
}

const MIB = 2 ** 20;
const GIB = 2 ** 30;

/** What every node writes: its journal, etcd and the containers' own files. */
export const BYTES_PER_MACHINE = 700 * MIB;
/** The OSD's file: CLUSTER_OS_STORAGE_SIZE in infra/lab. */
const OSD_BYTES = 3 * GIB;
/** Imported container images, each as a blob and unpacked. */
const IMAGE_BYTES = { core: 750 * MIB, jupyter: 700 * MIB };

/** Below this, the kubelet evicts pods and deletes finished containers with their logs. */
const EVICTION_BYTES = GIB;
/** The storage agent leaves this much free. Software environments use part of it. */
const STORAGE_RESERVE_BYTES = 4 * GIB;

/** The free space that the machines need. Containers see the host's disk as their own, so a reserve must stay free on it. */
function diskBytes(workload: Workload): number {
  const { needs, machines, features = [], storageSizes = [], copiesImages = false } = workload;
  const images = IMAGE_BYTES.core + (features.includes("jupyter") ? IMAGE_BYTES.jupyter : 0);
  const each = BYTES_PER_MACHINE + (copiesImages ? images : 0);
  const osds = Array.from({ length: machines }, (_, at) => storageSizes[at] ?? OSD_BYTES);
  const storage = features.includes("storage") ? osds.reduce((sum, bytes) => sum + bytes, 0) : 0;
  const reserve = features.includes("storage") ? STORAGE_RESERVE_BYTES : EVICTION_BYTES;
  return machines * each + storage + (needs.sharesKernel ? reserve : 0);
}

/** Returns the reasons why this host cannot run the machines, each with a hint. The list is empty if it can. */
export function findProblems(host: HostInfo, workload: Workload, stateDirectory: string): Problem[] {
  const { needs, machines, memoryBytes = 0, features = [] } = workload;
  // Without root, the other probes are meaningless.
  if (!host.isRoot)
    return [
      { what: "a lab needs root: it creates namespaces, mounts and cgroups", hint: "run it with sudo" },
    ];
  const problems: Problem[] = host.missingPrograms.map((program) => ({
    what: `there is no ${program}`,
    hint: `install it (Debian: apt-get install ${PACKAGE_OF[program] ?? program})`,
  }));
  const reportIf = (condition: boolean, what: string, hint: string): void => {
    if (condition) problems.push({ what, hint });
  };
  for (const name of host.missingModules) {
    const what = `the kernel cannot load ${name}, which ${MODULES[name]}`;
    problems.push({
      what,
      hint: `run modprobe ${name} to see why, and reboot if the kernel was just upgraded`,
    });
  }
  if (host.canUnshare) {
    reportIf(!host.canAddVeth, "the kernel cannot create veth pairs", "load it: modprobe veth");
    reportIf(!host.canAddBridge, "the kernel cannot create bridges", "load it: modprobe bridge");
  } else {
    reportIf(
      true,
      "root is not permitted to create namespaces here",
      "run it outside of a container, or in a privileged one",
    );
  }
  reportIf(
    !host.hasIpv6,
    "IPv6 is disabled, but nodes need it to discover each other",
    "boot without ipv6.disable=1 and set the sysctl net.ipv6.conf.all.disable_ipv6=0",
  );
  // A VM has its own cgroups and its own /dev/null.
  reportIf(
    needs.sharesKernel && host.cgroupMode === undefined,
    "neither cgroup version has the controllers cpu, cpuset, memory and pids",
    "mount cgroup2 at /sys/fs/cgroup, or the version 1 controllers below it",
  );
  reportIf(
    needs.sharesKernel && host.nullMode !== 0o666,
    `the host's /dev/null has mode 0${host.nullMode.toString(8)}, which machines would inherit`,
    "repair it: chmod 0666 /dev/null",
  );
  const neededBytes = diskBytes(workload);
  reportIf(
    host.freeBytes < neededBytes,
    `${stateDirectory} has ${mebibytes(host.freeBytes)} MiB free, and ${machines} machines need ${mebibytes(neededBytes)} MiB`,
    `free some space, ${features.length > 0 ? "use --features none, " : ""}or put the lab elsewhere with CLUSTER_OS_LAB_DIR`,
  );
  const neededMemory = machines * memoryBytes;
  reportIf(
    host.availableBytes < neededMemory,
    `there are ${mebibytes(host.availableBytes)} MiB of memory available, and ${machines} machines need ${mebibytes(neededMemory)} MiB`,
    "boot fewer machines, or smaller ones with CLUSTER_OS_VM_MEMORY (MiB each)",
  );
  return problems;
}

/** The Debian package of each required program, where the names differ. */
const PACKAGE_OF: Readonly<Record<string, string>> = {
  "systemd-nspawn": "systemd-container",
  ip: "iproute2",
  unshare: "util-linux",
  nsenter: "util-linux",
  ssh: "openssh-client",
  mount: "mount",
  dnsmasq: "dnsmasq-base",
};

/** The host programs that every lab runs. */
export const PROGRAMS: readonly string[] = ["ip", "unshare", "nsenter", "mount"];

/** The programs of the LAN's router: DHCP and DNS, and a web server. */
export const LAN_PROGRAMS: readonly string[] = ["dnsmasq", "python3"];

function mebibytes(bytes: number): number {
  return Math.floor(bytes / 2 ** 20);
}
