import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "chai";
import { execa } from "execa";

const BEACON = join(import.meta.dirname, "beacon.ts");

/** Restricted LANs: the address families that the nodes have, and what their packet filter drops. */
const LANS = [
  { left: "IPv6's group", ipv4: false, ipv6: true, dropped: "ip daddr 0.0.0.0/0", from: /^fe80:/ },
  { left: "IPv4's group", ipv4: true, ipv6: false, dropped: "ip daddr 192.0.2.255", from: /^192\.0\.2\./ },
  {
    left: "IPv4's broadcast",
    ipv4: true,
    ipv6: false,
    dropped: "ip daddr 224.0.0.0/4",
    from: /^192\.0\.2\./,
  },
];

describe("beacons on a LAN", function () {
  this.timeout(30_000);
  const children: ChildProcess[] = [];
  before(function () {
    if (process.geteuid?.() !== 0) this.skip();
  });
  afterEach(async () => {
    for (const child of children.splice(0)) {
      child.kill("SIGKILL");
      if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
    }
  });

  /** Starts a process, and returns its PID and its first line of output. */
  async function start(file: string, ...args: readonly string[]) {
    // A child that reads its standard input exits with this process, however this one ends.
    const child = spawn(file, args, { stdio: ["pipe", "pipe", "inherit"] });
    children.push(child);
    const [line] = (await once(createInterface({ input: child.stdout }), "line")) as [string];
    return { pid: String(child.pid), line };
  }

  for (const { left, ipv4, ipv6, dropped, from } of LANS)
    it(`arrive if only ${left} works`, async () => {
      // Each network namespace exists for as long as its process runs.
      const hosts = [1, 2].map(() => start("unshare", "--net", "sh", "-c", "echo ready; exec cat"));
      const [one, other] = (await Promise.all(hosts)).map(({ pid }) => pid);
      if (one === undefined || other === undefined) throw new Error("no namespaces");
      const within = (pid: string, ...command: readonly string[]) =>
        ["--target", pid, "--net", "--", ...command] as const;
      for (const pid of [one, other])
        await execa(
          "nsenter",
          within(
            pid,
            "sysctl",
            "-qw",
            `net.ipv6.conf.default.disable_ipv6=${ipv6 ? 0 : 1}`,
            "net.ipv6.conf.default.accept_dad=0",
          ),
        );
      await execa("ip", [
        "link",
        "add",
        "eth0",
        "netns",
        one,
        "type",
        "veth",
        "peer",
        "name",
        "eth0",
        "netns",
        other,
      ]);
      for (const [at, pid] of [one, other].entries()) {
        if (ipv4)
          await execa(
            "nsenter",
            within(pid, "ip", "address", "add", `192.0.2.${at + 1}/24`, "brd", "+", "dev", "eth0"),
          );
        await execa("nsenter", within(pid, "ip", "link", "set", "eth0", "up"));
        const filter = `table inet test { chain input { type filter hook input priority 0; ${dropped} drop; }; }`;
        await execa("nsenter", within(pid, "nft", filter));
      }
      const received = [one, other].map((pid) =>
        start("nsenter", ...within(pid, process.execPath, "--conditions=@cluster-os/source", BEACON)),
      );
      for (const { line } of await Promise.all(received)) expect(line).to.match(from);
    });
});
