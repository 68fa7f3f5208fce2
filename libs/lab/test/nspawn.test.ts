import { expect } from "chai";
import { enterCommand, machineEnvironment, nspawnCommand } from "../src/nspawn.ts";

const LAUNCH = {
  name: "cos-lab-m2",
  root: "/state/m2/root",
  binds: [{ host: "/state/m2/disk/etcd", machine: "/var/lib/etcd" }],
};

describe("nspawnCommand", () => {
  it("boots the root with its disks, on cgroup version 1", () => {
    const { argv, env } = nspawnCommand({ ...LAUNCH, cgroupMode: "v1" });
    expect(argv[0]).to.equal("systemd-nspawn");
    expect(argv).to.include.members([
      "--directory=/state/m2/root",
      "--bind=/state/m2/disk/etcd:/var/lib/etcd",
      "--console=read-only",
      "--boot",
    ]);
    expect(argv.at(-1)).to.equal("SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1");
    expect(env).to.include({ SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "0", SYSTEMD_NSPAWN_API_VFS_WRITABLE: "1" });
  });

  it("passes no arguments to the machine's systemd on cgroup version 2", () => {
    const { argv, env } = nspawnCommand({ ...LAUNCH, cgroupMode: "v2" });
    expect(argv.filter((word) => !word.startsWith("--"))).to.deep.equal(["systemd-nspawn"]);
    expect(env).to.include({ SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1" });
  });

  it("prevents machines from setting the host's clock", () => {
    const { argv } = nspawnCommand({ ...LAUNCH, cgroupMode: "v2" });
    expect(argv).to.include.members(["--capability=all", "--drop-capability=CAP_SYS_TIME"]);
  });

  it("hides a machine's number from it, and sets the hostname to localhost", () => {
    const { argv, env } = nspawnCommand({ ...LAUNCH, cgroupMode: "v1" });
    expect(argv).to.include("--hostname=localhost");
    expect(argv.filter((word) => word.startsWith("--setenv"))).to.deep.equal([]);
    expect(JSON.stringify(env)).not.to.include("m2");
  });
});

describe("enterCommand", () => {
  it("enters all namespaces, starts in the machine's working directory and dies with its caller", () => {
    expect(enterCommand(42, ["ls", "-l"]).join(" ")).to.equal(
      "nsenter --target=42 --mount --pid --net --uts --ipc --cgroup --root --wd setpriv --pdeathsig=KILL --bounding-set=-sys_time --inh-caps=-sys_time ls -l",
    );
  });
});

describe("machineEnvironment", () => {
  it("sets TERM only if there is a terminal", () => {
    expect(machineEnvironment(undefined)).not.to.have.property("TERM");
    expect(machineEnvironment("xterm")).to.include({ TERM: "xterm", HOME: "/root" });
  });
});
