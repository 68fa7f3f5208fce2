import { z } from "zod";

/** Identifies a process even if its PID is later reused. `startTicks` is field 22 of /proc/PID/stat (proc_pid_stat(5)). */
export const ProcessRef = z.object({ pid: z.int().positive(), startTicks: z.int().nonnegative() });
export type ProcessRef = z.infer<typeof ProcessRef>;

/** Which cgroup version a machine's systemd runs on. */
export const CgroupMode = z.enum(["v1", "v2"]);
export type CgroupMode = z.infer<typeof CgroupMode>;

/** How machines run: as containers on the host's kernel, or as guests with their own kernel. */
export const DriverName = z.enum(["nspawn", "uml", "qemu"]);
export type DriverName = z.infer<typeof DriverName>;

/** The specification shared by all machines of an nspawn lab. */
export const NspawnSpec = z.object({
  driver: z.literal("nspawn"),
  /** The read-only layers of the machines' root, uppermost first. */
  layers: z.array(z.string()),
  /** containerd's data directory with the packages' images, which each node starts with. */
  images: z.string().optional(),
  cgroupMode: CgroupMode,
  /** The host directory that all machines see at /mnt/shared. */
  sharedFolder: z.string().optional(),
});
export type NspawnSpec = z.infer<typeof NspawnSpec>;

/** What every machine with its own kernel has. */
export const GuestSpec = z.object({
  /** The Debian tree with QEMU and the disk tools. */
  tools: z.string(),
  /** The directory with the base disk and the kernel. */
  image: z.string(),
  /** Each machine's memory. */
  memoryMib: z.int().positive(),
  /** The number of virtual CPUs per machine. */
  processors: z.int().positive(),
});
export type GuestSpec = z.infer<typeof GuestSpec>;

/** The specification shared by all machines of a User-Mode Linux lab. */
export const UmlSpec = GuestSpec.extend({
  driver: z.literal("uml"),
  /** The kernel, which is a program of the host. */
  kernel: z.string(),
});
export type UmlSpec = z.infer<typeof UmlSpec>;

/** The specification shared by all machines of a QEMU lab. */
export const QemuSpec = GuestSpec.extend({
  driver: z.literal("qemu"),
  /** Threads per core. Default: 1. */
  threads: z.int().positive().optional(),
  /** "tcg" emulates and works anywhere. "kvm" is used only on explicit request. */
  accelerator: z.enum(["tcg", "kvm"]),
});
export type QemuSpec = z.infer<typeof QemuSpec>;

/** The IPv4 network of a lab that has a router. */
export const LanSettings = z.object({
  /** A private /24, such as "192.168.77.0/24". */
  subnet: z.string(),
  /** How long the router takes to offer a lease. */
  leaseDelaySeconds: z.int().nonnegative(),
});
export type LanSettings = z.infer<typeof LanSettings>;

/** A lab's persistent record. It is written before each change, so that `down` can find everything after a crash. */
export const LabState = z.object({
  version: z.literal(2),
  /** "up" once every machine has started. Any other phase, without a running launcher, means that the launcher died. */
  phase: z.enum(["starting", "up", "stopping"]),
  /** The host's boot ID. After a host reboot, none of the lab's machines is running. */
  bootId: z.string(),
  /** The machines' specification. */
  make: z.discriminatedUnion("driver", [NspawnSpec, UmlSpec, QemuSpec]),
  /** Absent if machines have only IPv6 link-local addresses. */
  lan: LanSettings.optional(),
  /** Partition groups. Machines in no group form one more group. Empty if the network is not partitioned. */
  groups: z.array(z.array(z.int().positive())),
  /** Machines whose link is down. */
  unplugged: z.array(z.int().positive()),
  /** Whether ip(8) mounted /run/netns for this lab, in which case `down` unmounts it. */
  madeNamespaceFolder: z.boolean(),
});
export type LabState = z.infer<typeof LabState>;

/** A machine's persistent record. */
export const MachineState = z.object({
  number: z.int().positive(),
  /** Its cgroup in every hierarchy, recorded before any of them is created. */
  cgroups: z.array(z.string()),
  /** The cgroups that a command run in the machine must join. */
  joined: z.array(z.string()),
  /** The parent of systemd-nspawn, which restarts it when the machine reboots. */
  supervisor: ProcessRef.optional(),
  /** The machine's main process as seen from the host: its PID 1, or its QEMU. */
  leader: ProcessRef.optional(),
});
export type MachineState = z.infer<typeof MachineState>;
