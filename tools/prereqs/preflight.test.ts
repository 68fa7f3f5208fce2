import { release } from "node:os";
import { expect } from "chai";
import { ScratchCheckout } from "../test/scratch-checkout.ts";

const BRIDGE_FILTER = "proc/sys/net/bridge/bridge-nf-call-iptables";
const IPV6 = "proc/sys/net/ipv6/conf/default/disable_ipv6";
const CONTROLLERS = "sys/fs/cgroup/cgroup.controllers";

describe("make's check of the host", function () {
  this.timeout(60_000);
  let host: ScratchCheckout;

  const system = (id: string, version: string, like: string = ""): void =>
    host.write(
      "etc/os-release",
      `PRETTY_NAME="${id} ${version}"\nID=${id}\nVERSION_ID="${version}"\nID_LIKE=${like}\n`,
    );
  const memory = (gib: number, available: number = gib): void =>
    host.write("proc/meminfo", `MemTotal: ${gib * 2 ** 20} kB\nMemAvailable: ${available * 2 ** 20} kB\n`);
  /** The directory labs, once it exists, is a second disk of the same size. */
  const disk = (gib: number, type: string = "ext4"): void =>
    host.script(
      "bin/df",
      `echo Heading; case "$*" in *=avail*) echo " ${gib * 1024}";; *=fstype*) echo ${type};; */labs) echo /dev/sdb;; *) echo /dev/sda;; esac`,
    );
  const warmCache = (): void => {
    for (const path of ["root-tree/lab-1/etc", "deb/cluster-os/1/deb", "kube/1/hyperkube"])
      host.write(`.cache/cluster-os/${path}`);
    host.write("node_modules/.package-lock.json");
  };

  /** Returns what is printed before the first installation starts. */
  async function accepted(args: string): Promise<string> {
    const { output } = await host.run(`make ${args}`);
    expect(output).to.include("INSTALLING");
    return output.slice(0, output.indexOf("INSTALLING"));
  }

  async function rejected(args: string): Promise<string> {
    const { exitCode, output } = await host.run(`make ${args}`);
    expect(exitCode).to.equal(2);
    expect(output).not.to.include("INSTALLING");
    return output;
  }

  beforeEach(() => {
    host = new ScratchCheckout();
    system("debian", "13");
    memory(8);
    disk(50);
    for (const path of [BRIDGE_FILTER, "dev/net/tun", "proc/mounts", "package-lock.json"]) host.write(path);
    host.write("proc/filesystems", "nodev\toverlay\n");
    host.write(IPV6, "0\n");
    host.write(CONTROLLERS, "cpuset cpu io memory pids\n");
    for (const name of ["unshare", "ip"]) host.script(`bin/${name}`, "true");
    for (const name of ["install", "workspace"])
      host.script(`tools/deps/${name}.sh`, "echo INSTALLING; false");
  });
  afterEach(() => host.remove());

  for (const target of ["cluster", "test", "usb", "node", "test-compat"]) {
    it(`is silent on a suitable host, and otherwise stops make ${target} before it installs anything`, async () => {
      expect(await accepted(target)).to.equal("");
      disk(5);
      expect(await rejected(target))
        .to.include("/dev/sda has 5.0 GiB free")
        .and.include("CLUSTER_OS_CACHE");
      expect(await accepted(`${target} CHECK_HOST=no`)).to.equal("");
    });
  }

  const faults: readonly (readonly [string, () => void, RegExp])[] = [
    ["GCC 14", () => host.script("bin/gcc", "echo 14"), /GCC 16 or later.*first in PATH/],
    ["Python 3.9", () => host.script("bin/python3", "echo Python 3.9.2"), /Python 3.15 or later.*PATH/],
    ["Fedora", () => system("fedora", "42"), /fedora 42.*use Debian 12 or 13/],
    ["Debian 11", () => system("debian", "11"), /debian 11.*use Debian 12 or 13/],
    ["an unknown system", () => host.remove("etc/os-release"), /unknown system.*use Debian/],
    ["ARM64", () => host.script("bin/uname", "echo Linux aarch64"), /x86-64: use Debian/],
    ["a user other than root", () => host.script("bin/id", "echo 1000"), /root: use sudo/],
    ["little memory", () => memory(2), /has 2.0 GiB.*add memory/],
    [
      "a container's memory limit",
      () => host.write("sys/fs/cgroup/memory.max", `${2 ** 31}\n`),
      /has 2.0 GiB/,
    ],
    ["no br_netfilter", () => host.remove(BRIDGE_FILTER), /modprobe br_netfilter/],
    ["no overlay", () => host.write("proc/filesystems"), /modprobe overlay/],
    ["no tun", () => host.remove("dev/net/tun"), /modprobe tun/],
    ["no veth", () => host.script("bin/unshare", "[[ $* != *veth* ]]"), /modprobe veth/],
    ["no IPv6", () => host.write(IPV6, "1\n"), /disable_ipv6=0/],
    ["no cpu controller", () => host.write(CONTROLLERS, "cpuset memory pids\n"), /cgroup_disable/],
    ["an unprivileged container", () => host.script("bin/unshare", "false"), /privileged/],
    ["a container without a volume", () => disk(50, "overlay"), /mount a volume/],
  ];
  for (const [name, arrange, remedy] of faults) {
    it(`gives the remedy for ${name}`, async () => {
      arrange();
      const output = await rejected("cluster");
      expect(output).to.match(remedy);
      expect(output.match(/MISSING/g)).to.have.length(1);
    });
  }

  it("lists all problems in one run", async () => {
    memory(2);
    disk(5);
    host.remove(BRIDGE_FILTER);
    expect((await rejected("test")).match(/MISSING/g)).to.have.length(3);
  });

  it("accepts a module that is not loaded yet, cgroup v1, and a container without a limit", async () => {
    for (const path of [BRIDGE_FILTER, CONTROLLERS]) host.remove(path);
    host.write(
      `lib/modules/${release()}/modules.dep`,
      "kernel/net/bridge/br_netfilter.ko.xz: bridge.ko.xz\n",
    );
    const names = ["cpu,cpuacct", "cpuset", "memory", "pids"];
    host.write(
      "proc/mounts",
      names.map((name) => `cgroup /sys/fs/cgroup/${name} cgroup rw,${name} 0 0\n`).join(""),
    );
    host.write("sys/fs/cgroup/memory.max", "max\n");
    expect(await accepted("cluster")).to.equal("");
  });

  it("only warns of a Debian derivative, and of memory that is in use", async () => {
    system("ubuntu", "24.04", "debian");
    memory(8, 1);
    expect(await accepted("cluster")).to.match(/ubuntu 24.04 is not supported.*\n.*close other programs/);
  });

  it("needs less space with a warm cache, a smaller lab, or a lab that exists", async () => {
    disk(19);
    expect(await rejected("test")).to.include("27.2 GiB of disk space");
    await accepted("cluster FEATURES=none");
    warmCache();
    await accepted("test");
    expect(await rejected("cluster NODES=5")).to.include("lower NODES");
    disk(1);
    host.write("labs/default/lab.json");
    await accepted("cluster");
  });

  it("counts each disk separately", async () => {
    disk(16);
    await rejected("cluster");
    host.write("labs/lost+found");
    await accepted("cluster");
  });

  it("rejects a NODES that is not a number", async () => {
    expect(await rejected("cluster NODES=three")).to.include('such as 3, not "three"');
  });
});
