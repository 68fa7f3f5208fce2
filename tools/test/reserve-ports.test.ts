import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, rm, rmdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { compileReservePorts } from "../deb/compile.ts";
import { UNIT_DIRECTORY } from "../deb/units.ts";

/** Enters a new cgroup and network, and hides the host's cgroups. */
const ISOLATE = `echo 0 >"$CGROUP/cgroup.procs"
exec unshare --cgroup --mount --net sh -ec 'mount -t tmpfs tmpfs /sys/fs/cgroup; eval "$SCRIPT"'`;

/** Prints the ports that a UID may not bind. Its arguments are the UID, the family, the type and the ports. */
const DENIED = `import errno, os, socket, sys
uid, family, kind, *ports = sys.argv[1:]
os.setuid(int(uid))
for port in ports:
    try: socket.socket(getattr(socket, "AF_" + family), getattr(socket, "SOCK_" + kind)).bind((b"", int(port)))
    except OSError as error: print(port if error.errno == errno.EACCES else error, end=" ")`;

const SERVICES = "2379 2380 3300 6443 6800 6817 6818 6819 6820 7443 8686 8688 8693 10250 16443";
const USERS = "0 5000 6006 6379 7077 8080 8685 8694 8786 8787 8888 29500 51820 60001 61000";

describe("reserve-ports", function () {
  this.timeout(120_000);
  const hierarchy = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"].find((path) =>
    existsSync(`${path}/cgroup.controllers`),
  );
  let directory: string | undefined;

  before(async function () {
    if (process.getuid?.() !== 0 || hierarchy === undefined) return this.skip();
    directory = await mkdtemp(join(tmpdir(), "reserve-ports-"));
    await mkdir(join(directory, "bin"));
    await compileReservePorts(join(directory, "bin/reserve-ports"));
    await cp(join(UNIT_DIRECTORY, "libexec/service-ports"), join(directory, "libexec/service-ports"));
    await cp(
      join(UNIT_DIRECTORY, "../deb/cluster-os/root/usr/lib/cluster-os/service-ports.env"),
      join(directory, "service-ports.env"),
    );
  });

  after(() => directory && rm(directory, { recursive: true }));

  /** Runs a script after the unit's command. */
  async function outputOf(script: string): Promise<string> {
    const CGROUP = await mkdtemp(`${hierarchy ?? ""}/reserve-ports-`);
    const SCRIPT = `denied() { /usr/bin/python3 -c "$DENIED" "$@"; }
      mount -t tmpfs tmpfs /var/lib; mkdir /var/lib/cluster-os
      mode() { echo "$1" >/var/lib/cluster-os/slurm-sharing; libexec/service-ports; }
      mode Pool; ${script}`;
    try {
      const { stdout } = await execa("sh", ["-ec", ISOLATE], {
        cwd: directory ?? "",
        env: { CGROUP, SCRIPT, DENIED },
      });
      return stdout.trim();
    } finally {
      await rmdir(CGROUP);
    }
  }

  const table = [
    ["denies a user only the services' ports", `denied 10000 INET STREAM ${SERVICES} ${USERS}`, SERVICES],
    [
      "reserves only the ports that carry secrets outside a pool",
      `mode Fixed; denied 10000 INET STREAM ${SERVICES}`,
      "6817 6818 6819 6820 8688",
    ],
    [
      "adds the monitoring ports while alerts are sent",
      "touch /var/lib/cluster-os/sends-alerts; mode Fixed; denied 10000 INET STREAM 293 294 8080 8691 8692 8693",
      "293 294 8691 8692 8693",
    ],
    ["always reserves the port of PXE", "mode Fixed; denied 10000 INET DGRAM 4010 4011", "4011"],
    [
      "takes all lists at once",
      `touch /var/lib/cluster-os/sends-alerts; mode Pool; denied 10000 INET STREAM ${SERVICES}`,
      SERVICES,
    ],
    ["covers IPv6", `denied 10000 INET6 STREAM ${SERVICES} ${USERS}`, SERVICES],
    ["distinguishes UDP from TCP", "denied 10000 INET DGRAM 6817 8686 51820", "8686 51820"],
    [
      "denies local users and subordinate UIDs",
      "for uid in 1000 100000; do denied $uid INET STREAM 6817; done",
      "6817 6817",
    ],
    [
      "allows root, system accounts, slurm, ceph and dynamic users",
      "for uid in 0 999 64030 64045 61184 65519; do denied $uid INET STREAM 6817; done",
      "",
    ],
    ["leaves pods' networks alone", 'unshare --net /usr/bin/python3 -c "$DENIED" 10000 INET STREAM 6817', ""],
    [
      "replaces an earlier list, with cgroup v2 too",
      "mount -t cgroup2 none /sys/fs/cgroup; bin/reserve-ports tcp:5000; denied 10000 INET STREAM 5000 6817",
      "5000",
    ],
    ["releases all ports", "bin/reserve-ports; denied 10000 INET STREAM 6817", ""],
    [
      "rejects a bad range and keeps the list",
      "for range in '' 80 tcp: tcp:9-8 udp:70000 tcp:1x; do bin/reserve-ports \"$range\" || printf $?; done; denied 10000 INET STREAM 6817",
      "2222226817",
    ],
  ] as const;
  for (const [title, script, output] of table)
    it(title, async () => expect(await outputOf(script)).to.equal(output));
});
