import type { CgroupMode } from "./state.ts";

export interface Launch {
  /** The machine's name on the host; the machine itself does not see it. */
  readonly name: string;
  /** The mount point of its root file system. */
  readonly root: string;
  /** Host directories to bind-mount into the machine. */
  readonly binds: readonly { readonly host: string; readonly machine: string }[];
  readonly cgroupMode: CgroupMode;
}

export interface Command {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * The directories of a machine that must be on a real file system: overlayfs cannot be the upper layer of another overlay, Ceph
 * needs direct I/O on a preallocated file, and environment images back loop devices.
 */
export const REAL_DIRECTORIES = [
  { name: "containerd", machine: "/var/lib/containerd", mode: 0o711 },
  { name: "kubelet", machine: "/var/lib/kubelet", mode: 0o755 },
  { name: "etcd", machine: "/var/lib/etcd", mode: 0o700 },
  { name: "rancher", machine: "/var/lib/rancher", mode: 0o755 },
  { name: "cluster-os", machine: "/var/lib/cluster-os", mode: 0o700 },
  { name: "storage", machine: "/var/lib/cluster-os-storage", mode: 0o711 },
  { name: "environments", machine: "/var/lib/cluster-os-environments", mode: 0o755 },
] as const;

/** The mount point of the optional directory that machines share. */
export const SHARED_DIRECTORY = "/mnt/shared";

const INIT_ARGUMENTS: Record<CgroupMode, readonly string[]> = {
  // systemd 256 and 257 also need the force flag. systemd 258 drops version 1.
  v1: [
    "systemd.unified_cgroup_hierarchy=0",
    "systemd.legacy_systemd_cgroup_controller=1",
    "SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1",
  ],
  v2: [],
};

/** Returns the systemd-nspawn command that boots a machine. */
export function nspawnCommand(launch: Launch): Command {
  return {
    argv: [
      "systemd-nspawn",
      "--quiet",
      `--directory=${launch.root}`,
      `--machine=${launch.name}`,
      // A machine gets no name or role from the lab. Its identity derives from the key that it generates.
      "--hostname=localhost",
      "--register=no",
      "--keep-unit",
      "--boot",
      // The machine manages containers, WireGuard and sysctls in its own namespaces.
      "--capability=all",
      // Machines share the host's clock, and must not set it.
      "--drop-capability=CAP_SYS_TIME",
      "--system-call-filter=@keyring bpf @privileged @known",
      "--bind=/dev/net/tun",
      "--bind=/dev/fuse",
      "--bind=/dev/kmsg",
      // With "passive", PID 1 would block at shutdown, writing to a terminal that has no reader.
      "--console=read-only",
      "--link-journal=no",
      "--resolv-conf=off",
      "--timezone=off",
      ...launch.binds.map(({ host, machine }) => `--bind=${host}:${machine}`),
      ...INIT_ARGUMENTS[launch.cgroupMode],
    ],
    env: {
      PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
      LANG: "C.UTF-8",
      SYSTEMD_NSPAWN_API_VFS_WRITABLE: "1",
      SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: launch.cgroupMode === "v2" ? "1" : "0",
    },
  };
}

/** Returns the command that runs `argv` in all of the leader's namespaces, and kills it when its parent dies. */
export function enterCommand(leaderPid: number, argv: readonly string[]): readonly string[] {
  return [
    "nsenter",
    `--target=${leaderPid}`,
    "--mount",
    "--pid",
    "--net",
    "--uts",
    "--ipc",
    "--cgroup",
    "--root",
    "--wd",
    "setpriv",
    "--pdeathsig=KILL",
    // Like the machine's own processes, the command must not set the host's clock.
    "--bounding-set=-sys_time",
    "--inh-caps=-sys_time",
    ...argv,
  ];
}

/** Returns the environment for a command in a machine: that of a fresh login, with none of the host's variables. */
export function machineEnvironment(term: string | undefined): Record<string, string> {
  return {
    PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    HOME: "/root",
    USER: "root",
    LOGNAME: "root",
    SHELL: "/bin/bash",
    LANG: "C.UTF-8",
    ...(term === undefined ? {} : { TERM: term }),
  };
}
