import type { InvalidSpec } from "./slurm/invalid-specs.ts";

const servers = (change: object) => ({ servers: change });

/** ClusterConfiguration specs that must be rejected. */
export const INVALID_CONFIGURATIONS: readonly InvalidSpec[] = [
  {
    name: "an unknown admission mode",
    spec: { admission: { mode: "Sometimes" } },
    field: "admission.mode",
    reason: '"Approve"',
  },
  {
    name: "an even number of servers",
    spec: servers({ maximum: 4 }),
    field: "servers.maximum",
    reason: "write 1, 3 or 5",
  },
  {
    name: "three servers for two nodes",
    spec: servers({ thresholds: { three: 2 } }),
    field: "servers.thresholds.three",
    reason: "3",
  },
  {
    name: "equal thresholds for three and five servers",
    spec: servers({ thresholds: { three: 9, five: 9 } }),
    field: "servers.thresholds",
    reason: "five must be greater than thresholds.three",
  },
  {
    name: "a grace period of zero",
    spec: servers({ failedServerGrace: "0s" }),
    field: "servers.failedServerGrace",
    reason: "at least 1s",
  },
  {
    name: "a grace in days",
    spec: servers({ failedServerGrace: "1d" }),
    field: "servers.failedServerGrace",
    reason: "hours, minutes and seconds",
  },
  {
    name: "certificates that live for an hour",
    spec: { certificateLife: "1h" },
    field: "certificateLife",
    reason: "at least 24h",
  },
  {
    name: "a snapshot interval of zero",
    spec: { snapshotInterval: "0m" },
    field: "snapshotInterval",
    reason: "at least 1s",
  },
  {
    name: "an abbreviation as the time zone",
    spec: { timeZone: "EST" },
    field: "timeZone",
    reason: "timedatectl list-timezones",
  },
];

const file = (path: string, mode?: string) => ({ files: [{ path, content: "", mode }] });

/** Fields of an entry of `hosts`, and why they are rejected. */
export const HOST_ENTRIES: readonly (readonly [object, string | undefined])[] = [
  [
    {
      packages: ["g++", "libstdc++6", "python3.13-dev"],
      nodeLabels: { "a.org/room": "2" },
      scriptTimeout: "2h",
    },
    undefined,
  ],
  ...["/etc/profile.d/site.sh", "/etc/skel/.vimrc", "/etc/hosts.allow", "/usr/local/bin/a"].map(
    (path) => [file(path, "755"), undefined] as const,
  ),
  ...[
    "etc/a",
    "/etc",
    "/etc/a/",
    "/etc//a",
    "/etc/../home/a",
    "/etc/./a",
    "/etc/a\n",
    "/etc/*",
    "/home/a",
    "/usr/bin/a",
  ].map((path) => [file(path), "must be a file below"] as const),
  ...["/etc/passwd", "/etc/slurm/slurm.conf", "/etc/sudoers.d/cluster-os", "/opt/cni/bin/a"].map(
    (path) => [file(path), "Cluster-OS manages this path"] as const,
  ),
  [file("/etc/a", "4755"), "octal digits"],
  ...["-y", "vim-", "Vim", "vim=1", "a b", "vim*"].map(
    (name) => [{ packages: [name] }, "name of a Debian package"] as const,
  ),
  [{ packages: ["cluster-os-k3s"] }, "only from its releases"],
  [{ scriptTimeout: "3h" }, "from 1s to 2h"],
];

/** Entries of `openPorts`, and whether each is valid. */
export const OPEN_PORT_ENTRIES: readonly (readonly [string, boolean])[] = [
  ["30080/tcp", true],
  ["1-65535/udp", true],
  ["9-10/tcp", true],
  ["30080", false],
  ["http/tcp", false],
  ["0/tcp", false],
  ["65536/tcp", false],
  ["1-65536/tcp", false],
  ["10-9/udp", false],
  ["443/sctp", false],
];
