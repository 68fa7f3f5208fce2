import { DoctorReport } from "@cluster-os/api";
import { expect } from "chai";
import { UNITS } from "../src/doctor/checks/units.ts";
import { gatherFacts, parseCertificate, unread } from "../src/doctor/gather.ts";
import {
  parseControllers,
  parseDisks,
  parseInterfaces,
  parseMemory,
  parseUnits,
} from "../src/doctor/parse.ts";
import { clusterStatus, expectGolden, FakeLab, FakeMachine, nodeStatus, NOW_MS, type } from "./support.ts";

const IP_ADDRESS = JSON.stringify([
  { ifname: "lo", flags: ["LOOPBACK", "UP", "LOWER_UP"], addr_info: [{ local: "127.0.0.1" }] },
  {
    ifname: "eth0",
    flags: ["BROADCAST", "MULTICAST", "UP", "LOWER_UP"],
    addr_info: [{ local: "fe80::1" }, {}],
  },
  { ifname: "eth1", flags: ["NO-CARRIER", "BROADCAST", "UP"], addr_info: [] },
  { ifname: "cos0", flags: ["POINTOPOINT", "UP", "LOWER_UP"], addr_info: [{ local: "10.86.0.1" }] },
]);
const MEMINFO = "MemTotal:       16384000 kB\nMemFree:         1000 kB\nMemAvailable:    8192000 kB\n";
const DF =
  "Mounted on                  1B-blocks        Avail\n/                         60000000000  30000000000\n" +
  "/var/lib/cluster-os       60000000000  30000000000\n/var/lib/etcd              9000000000   8000000000\n";
const CGROUPS_V1 =
  "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpu\t3\t90\t1\nmemory\t4\t90\t0\npids\t5\t9\t1\n";

function showOf(stopped?: string): string {
  return UNITS.map((name) =>
    name === stopped
      ? `Id=${name}\nLoadState=loaded\nActiveState=inactive\nSubState=dead\nResult=success\n`
      : `Id=${name}\nLoadState=loaded\nActiveState=active\nSubState=running\nResult=success\n`,
  ).join("\n");
}

/** A machine of a healthy cluster, with the output of its commands. */
function machine(number: number, stopped?: string): FakeMachine {
  const fake = new FakeMachine(number, nodeStatus(number));
  fake.cluster = clusterStatus();
  fake.outputs.set("systemctl show", showOf(stopped));
  fake.outputs.set("journalctl --unit=chrony.service", "Can't synchronise: no sources\n");
  fake.outputs.set("ip -json -details address", IP_ADDRESS);
  fake.outputs.set("cat /proc/meminfo", MEMINFO);
  fake.outputs.set("df ", DF);
  fake.outputs.set("cat /proc/filesystems", "nodev\tproc\nnodev\toverlay\n\text4\n");
  fake.outputs.set("cat /sys/fs/cgroup/cgroup.controllers", "cpuset cpu io memory pids\n");
  fake.outputs.set("ls -d", "/dev/net/tun\n/proc/sys/net/bridge/bridge-nf-call-iptables\n");
  fake.outputs.set(
    "chronyc",
    "0A560001,10.86.0.1,11,1.0,0.000300252,0.0,0.0,0.0,0.0,0.0,0.0,0.0,16.1,Normal\n",
  );
  fake.outputs.set("cat /proc/1/status", "CapBnd:\t000001fffcffffff\n");
  fake.outputs.set("ls /etc/kubernetes/kubelet.conf", "");
  fake.outputs.set("kubectl", "ok");
  fake.outputs.set("nft --json", '{"nftables":[]}');
  // Eight ports on each of two peers.
  fake.outputs.set("perl", "open\n".repeat(16));
  return fake;
}

describe("cluster-os doctor", () => {
  it("reports no problems on healthy machines and exits with 0", async () => {
    const { exitCode, stdout, stderr } = await type("doctor", { lab: new FakeLab(machine(1), machine(2)) });
    expect({ exitCode, stderr }).to.deep.equal({ exitCode: 0, stderr: "" });
    expect(stdout).to.equal("m1 (n-aaaaaaaaaa): no problems found\n\nm2 (n-bbbbbbbbbb): no problems found\n");
  });

  it("reports each machine's problems with cause and fix, and exits with 1", async () => {
    const off = machine(3);
    off.on = false;
    const lab = new FakeLab(machine(1), machine(2, "chrony.service"), off);
    const { exitCode, stdout } = await type("doctor", { lab });
    expect(exitCode).to.equal(1);
    expectGolden("doctor.txt", stdout);
  });

  it("examines one machine, and prints the documented JSON", async () => {
    const lab = new FakeLab(machine(1), machine(2, "chrony.service"));
    const { exitCode, stdout } = await type("doctor m2 -o json", { lab });
    expect(exitCode).to.equal(1);
    const [report, ...others] = DoctorReport.parse(JSON.parse(stdout));
    expect(others).to.deep.equal([]);
    expect(report).to.deep.include({ machine: "m2", node: "n-bbbbbbbbbb", unread: [] });
    expect(report?.findings.map(({ kind }) => kind)).to.deep.equal(["unit-down"]);
  });

  it("on a node, examines that node", async () => {
    const lab = new FakeLab();
    lab.isPossible = false;
    const { exitCode, stdout } = await type("doctor", { lab, localHost: machine(1) });
    expect({ exitCode, stdout }).to.deep.equal({
      exitCode: 0,
      stdout: "m1 (n-aaaaaaaaaa): no problems found\n",
    });
  });

  it("gives advice about each end of support, and still exits with 0", async () => {
    const nowMs = Date.parse("2028-04-01");
    const localHost = machine(1);
    const status = nodeStatus(1);
    for (const peer of status.mesh?.peers ?? []) peer.lastHandshakeMs = nowMs;
    localHost.response = status;
    localHost.outputs.set("/usr/lib/cluster-os/bin/node --version", "v24.21.0\n");
    localHost.outputs.set("cat /usr/lib/cluster-os/kubernetes/running/version", "v1.37.3\n");
    const { exitCode, stdout } = await type("doctor -o json", { localHost, nowMs });
    expect(exitCode).to.equal(0);
    const [report] = DoctorReport.parse(JSON.parse(stdout));
    expect(report?.advice?.map(({ kind, what, remedy }) => `${kind}: ${what}; ${remedy}`)).to.deep.equal([
      "end-of-support: support for Kubernetes 1.37 and its etcd ended on 2027-10-28; run `cluster-os upgrade kubernetes FILE.deb` with the package of the next minor version",
      "end-of-support: support for Node.js 24 ends on 2028-04-30; upgrade to a Cluster-OS release with a newer Node.js",
    ]);
  });

  it("distinguishes a path that passes only small packets from one that passes none", async () => {
    const peers = ["b", "c", "d", "e"].map((name, index) => ({
      name: `n-${name}`,
      address: `10.86.0.${index + 2}`,
      isAlive: name !== "e",
      rxBytes: 0,
      txBytes: 0,
    }));
    const mesh = { interface: "cos0", network: "10.86.0.0/16", implementation: "kernel" as const, peers };
    const one = new FakeMachine(1, nodeStatus(1, { mesh }));
    one.outputs.set("cat /sys/class/net/cos0/mtu", "8920\n");
    one.outputs.set("ping -V", "");
    const ping = (size: number, address: string) =>
      `ping -n -q -c 5 -i 0.2 -W 2 -M do -s ${size} 10.86.0.${address}`;
    one.outputs.set(ping(8892, "2"), "");
    one.outputs.set(ping(56, "3"), "");
    const { paths } = await gatherFacts(one, { nowMs: NOW_MS, retryMs: 1 });
    expect(paths).to.deep.equal([
      { peer: "n-b", bytes: 8920, carries: "all" },
      { peer: "n-c", bytes: 8920, carries: "small" },
      { peer: "n-d", bytes: 8920, carries: "none" },
    ]);
  });

  it("pings the link and probes cached neighbours if no node is discovered", async () => {
    const { discovery } = nodeStatus(1);
    const lonely = new FakeMachine(
      1,
      nodeStatus(1, { clusterId: undefined, discovery: { ...discovery, silentForMs: undefined } }),
    );
    const gone = { dst: "fe80::2", dev: "eth0", lladdr: "52:54:00:00:00:02", state: ["STALE"] };
    lonely.outputs.set("ip -json neighbour show", JSON.stringify([gone]));
    lonely.outputs.set("ping -n -c 2 -i 0.3 -W 1 ff02::2%eth0", "64 bytes from fe80::7%eth0: icmp_seq=1\n");
    const { neighbours } = await gatherFacts(lonely, { nowMs: NOW_MS, retryMs: 1 });
    expect(neighbours?.map(({ address, isRouter }) => [address, isRouter])).to.deep.equal([
      ["fe80::2", false],
      ["fe80::7", true],
    ]);
    expect(lonely.ran).to.include("ip neighbour change fe80::2 dev eth0 nud probe");
  });

  it("reports that it could not try connections", async () => {
    const one = machine(1);
    one.outputs.delete("perl");
    expect((await type("doctor", { localHost: one })).stdout).to.include("could not be read: connections");
  });

  it("lists the sources that it could not read", async () => {
    const bare = new FakeMachine(1, new Error("bootstrap is not running on this host"));
    const facts = await gatherFacts(bare, { nowMs: NOW_MS, retryMs: 1 });
    expect(unread(facts)).to.deep.equal([
      "units",
      "interfaces",
      "memory",
      "disks",
      "kernel",
      "firewall rules",
    ]);
    const { exitCode, stdout } = await type("doctor", { lab: new FakeLab(bare) });
    expect(exitCode).to.equal(1);
    expect(stdout).to.include("[bootstrap-silent]").and.include("could not be read: units, interfaces");
  });
});

describe("doctor parses", () => {
  it("systemctl show", () => {
    expect(
      parseUnits(showOf("kubelet.service")).find(({ name }) => name === "kubelet.service"),
    ).to.deep.equal({
      name: "kubelet.service",
      activeState: "inactive",
      subState: "dead",
      result: "success",
      isLoaded: true,
    });
    expect(parseUnits("")).to.deep.equal([]);
  });

  it("ip address: only interfaces that may reach other nodes", () =>
    expect(parseInterfaces(IP_ADDRESS, { wireless: [], used: [] })).to.deep.equal([
      { name: "eth0", isUp: true, hasCarrier: true, isWireless: false, addresses: ["fe80::1"] },
      { name: "eth1", isUp: true, hasCarrier: false, isWireless: false, addresses: [] },
    ]));

  it("/proc/meminfo", () => {
    expect(parseMemory(MEMINFO)).to.deep.equal({ totalBytes: 16_777_216_000, availableBytes: 8_388_608_000 });
    expect(parseMemory("nothing")).to.equal(undefined);
  });

  it("df: each file system once", () =>
    expect(parseDisks(DF).map(({ availableBytes }) => availableBytes)).to.deep.equal([30e9, 8e9]));

  it("cgroup controllers of either version", () => {
    expect(parseControllers(CGROUPS_V1, "")).to.deep.equal(["cpu", "pids"]);
    expect(parseControllers("", "cpu memory\n")).to.deep.equal(["cpu", "memory"]);
  });

  it("a file without a certificate", () => expect(parseCertificate("/x", "hello")).to.deep.equal([]));
});
