import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";
import { findTree } from "../src/drivers/artifact-files.ts";
import { DEFAULT_LAN, LAN, Lab, LabError, type Machine, type UpOptions } from "../src/index.ts";
import { buildDeb } from "./probe-package.ts";
import { findTraces, hostSnapshot } from "./snapshot.ts";

const REPOSITORY = resolve(import.meta.dirname, "../../..");
const TREE = "tools/root-tree/build.sh";
const NAME = `test${process.pid}`;
const NO_TRACES = { mounts: [], namespaces: [], cgroups: [], processes: [], loopDevices: [] };
const CONFIG = "expect: 2\n";

/** Boots containers, for what contract.test.ts does not cover. Needs root and the Debian tree; leaves nothing on the host. */
describe("a real lab", function () {
  this.timeout(60_000);
  let work: string;
  let lab: Lab;
  let options: UpOptions;
  let hostBefore: object;

  before(async function () {
    const reason = await skipReason();
    if (reason !== undefined) {
      console.log(`      skipped: ${reason}`);
      return this.skip();
    }
    work = await mkdtemp(join(tmpdir(), "lab-test-"));
    hostBefore = await hostSnapshot();
    lab = new Lab({ name: NAME, stateFolder: work });
    options = {
      driver: "nspawn",
      nodes: 2,
      config: CONFIG,
      baseTree: await findTree(REPOSITORY, TREE),
      debs: [await buildDeb(work)],
      cacheFolder: join(work, "layers"),
    };
  });

  after(async () => {
    if (work === undefined) return;
    await lab.down();
    await rm(work, { recursive: true });
  });

  async function machine(number: number): Promise<Machine> {
    return lab.machine(number);
  }

  it("boots two machines, installs the package once, and reports its steps", async () => {
    const steps: string[] = [];
    const machines = await lab.up({ ...options, onStep: ({ what }) => steps.push(what) });
    expect(machines.map((one) => one.name)).to.deep.equal(["m1", "m2"]);
    expect(steps).to.include.members([
      "checked this host",
      "created the network",
      "started m1",
      "started m2",
    ]);
    expect(steps.filter((step) => step.includes("install"))).to.have.length(1);
    expect(await Promise.all(machines.map((one) => one.waitBooted()))).to.deep.equal(["running", "running"]);
    expect(Number(await readFile("/proc/sys/fs/inotify/max_user_instances", "utf8"))).to.be.at.least(1024);
    expect(await (await machine(2)).run(["cat", "/usr/share/lab-probe/installed"])).to.equal(
      "by its own script\n",
    );
  });

  it("registers a login with logind, and runs neither udev nor cloud-init", async () => {
    const node = await machine(1);
    const login = ["systemd-run", "--quiet", "--pipe", "--uid=daemon", "--property=PAMName=login"];
    expect(await node.run([...login, "systemctl", "--user", "is-active", "default.target"])).to.equal(
      "active\n",
    );
    const units = ["systemd-udev*", "cloud-*", "iwd*", "lvm2*"];
    expect(await node.run(["systemctl", "list-units", "--no-legend", ...units])).to.equal("");
  });

  it("configures a machine with the config file only", async () => {
    const [left, right] = [await machine(1), await machine(2)];
    for (const one of [left, right]) {
      expect(await one.run(["cat", "/etc/cluster-os/cluster-os.yaml"])).to.equal(CONFIG);
      expect(await one.run(["stat", "--format=%a %U", "/etc/cluster-os/cluster-os.yaml"])).to.equal(
        "600 root\n",
      );
      expect(await one.run(["hostname"])).to.equal("localhost\n");
      expect(await one.run(["ip", "-4", "-brief", "address", "show", "dev", "eth0"])).not.to.include("/");
      expect(await one.run(["ip", "-6", "route", "show", "default"])).to.equal("");
      expect(await one.run(["cat", "/sys/class/net/eth0/mtu"])).to.equal("1500\n");
    }
    expect(await left.run(["cat", "/etc/machine-id"])).not.to.equal(
      await right.run(["cat", "/etc/machine-id"]),
    );
  });

  it("runs commands inside the machine's limits", async () => {
    const joined = (await (await machine(1)).run(["cat", "/proc/self/cgroup"]))
      .split("\n")
      .filter((line) => /:(memory|pids):/.test(line));
    for (const line of joined) expect(line).to.match(/:\/$/);
  });

  it("exposes a running machine's files to the host", async () => {
    expect(await readFile(await (await machine(1)).path("/etc/hostname"), "utf8")).to.equal("localhost\n");
    expect(await (await machine(1)).localApi()).to.match(
      /^\/proc\/\d+\/root\/run\/cluster-os\/bootstrap\.sock$/,
    );
  });

  it("mounts an image on a loop device, which a power cut releases", async () => {
    const one = await machine(2);
    const image = `/var/lib/cluster-os-environments/${NAME}.sqfs`;
    await one.run(["mksquashfs", "/usr/share/lab-probe", image, "-comp", "zstd"]);
    await one.run(["mount", "--mkdir", "-t", "squashfs", "-o", "ro,loop", image, "/mnt/image"]);
    expect(await one.run(["cat", "/mnt/image/installed"])).to.equal("by its own script\n");
    const isAttached = async () => (await execa("losetup", ["--list"])).stdout.includes(`${NAME}.sqfs`);
    expect(await isAttached()).to.equal(true);
    await one.kill();
    await waitFor(async () => !(await isAttached()), { what: "a free loop device", timeoutMs: 20_000 });
    await one.start();
    await one.waitBooted();
  });

  it("keeps track of a machine that reboots itself", async () => {
    const one = await machine(2);
    await one.waitBooted();
    const before = (await one.status()).leader;
    const cgroup = await one.run([
      "sh",
      "-c",
      "c=/sys/fs/cgroup; [ -d $c/memory ] && c=$c/memory; printf $c/stale",
    ]);
    await one.run(["mkdir", "-p", `${cgroup}/pod`]);
    await one.run(["systemctl", "reboot"]);
    await waitFor(async () => ![undefined, before].includes((await one.status()).leader), {
      what: "the new PID 1",
      timeoutMs: 20_000,
    });
    expect(await one.waitBooted()).to.equal("running");
    expect((await one.exec(["test", "-e", cgroup])).exitCode, "a cgroup of the previous boot").to.equal(1);
  });

  it("leaves nothing behind at teardown, even after systemd-nspawn was killed", async () => {
    const supervisors = (await execa("pgrep", ["-f", "--", `--directory=${work}/${NAME}/m1/`])).stdout
      .split("\n")
      .map(Number);
    for (const pid of supervisors) process.kill(pid, "SIGKILL");
    expect(await lab.down()).to.equal(true);
    await expectNoTraces();
    expect(await hostSnapshot()).to.deep.equal(hostBefore);
    expect((await readdir(work)).sort()).to.deep.equal(["layers", "probe", "probe.deb"]);
  });

  it("does nothing if it is already down", async () => {
    expect(await lab.down()).to.equal(false);
    expect(await lab.machines()).to.deep.equal([]);
    expect(String(await lab.machine(1).catch((error: unknown) => error))).to.include("is down");
  });

  for (const dieAt of ["prepared the machines' file system", "created the network", "started m1"]) {
    it(`cleans up after a launcher that was killed after the step "${dieAt}"`, async () => {
      await upAndDie(dieAt);
      await lab.down();
      await expectNoTraces();
      expect(await hostSnapshot()).to.deep.equal(hostBefore);
    });
  }

  it("starts despite a killed launcher's leftovers", async () => {
    await upAndDie("started m1");
    const steps: string[] = [];
    await lab.up({ ...options, nodes: 1, onStep: ({ what }) => steps.push(what) });
    expect(steps).to.include("removed what an earlier attempt left");
    expect(await (await machine(1)).waitBooted()).to.equal("running");
    expect(await lab.down()).to.equal(true);
  });

  it("cleans up after a failed attempt", async () => {
    const broken = join(work, "layers", "broken");
    await mkdir(broken);
    await mkdir(join(broken, "etc"));
    await writeFile(join(broken, "etc/machine-id"), "");
    const error = await lab.up({ ...options, baseTree: broken, debs: [] }).catch((caught: unknown) => caught);
    expect(error).to.be.instanceOf(LabError);
    expect(String(error)).to.match(/m[12] exited before it booted/);
    await expectNoTraces();
    expect(await hostSnapshot()).to.deep.equal(hostBefore);
  });

  describe("on a LAN", () => {
    const lease = (one: Machine) => waitFor(() => one.lanAddress(), { what: "a lease", timeoutMs: 40_000 });
    const nameServerIs = (one: Machine, address: string | undefined) =>
      waitFor(
        async () => {
          const { stdout } = await one.exec(["cat", "/run/systemd/resolve/resolv.conf"]);
          return /^nameserver (.*)$/m.exec(stdout)?.[1] === address;
        },
        { what: `the name server ${address}`, timeoutMs: 40_000 },
      );
    const page = [
      "curl",
      "--fail",
      "--silent",
      "--show-error",
      "--max-time",
      "20",
      `http://${LAN.outsideName}/`,
    ];

    before(async () => {
      const machines = await lab.up({ ...options, lan: DEFAULT_LAN });
      await Promise.all(machines.map((one) => one.waitBooted()));
    });

    it("gives each machine a lease, a default route and a name server", async () => {
      const machines = await lab.machines();
      expect(new Set(await Promise.all(machines.map(lease))).size).to.equal(2);
      for (const one of machines) {
        await nameServerIs(one, LAN.router);
        expect(await one.run(["ip", "route", "show", "default"])).to.include(`via ${LAN.router}`);
        expect(await one.run(page)).to.include(LAN.outsideName);
      }
    });

    it("has a laptop that reaches the machines and the router", async () => {
      await lab.laptop().run(["ping", "-c", "1", "-W", "10", await lease(await machine(1))]);
      expect(await lab.laptop().run(page)).to.include(LAN.outsideName);
    });

    it("serves a directory of the host", async () => {
      const directory = await mkdtemp(join(work, "served-"));
      await writeFile(join(directory, "file"), "content");
      expect(await lab.router().urlOf("files")).to.equal(undefined);
      const url = await lab.router().serve("files", directory);
      expect(await lab.router().urlOf("files")).to.equal(url);
      expect(await (await machine(1)).run(["curl", "--silent", `${url}/file`])).to.equal("content");
    });

    it("gives a machine its address again after a power cut", async () => {
      const one = await machine(1);
      const address = await lease(one);
      await one.kill();
      await one.start();
      await one.waitBooted();
      expect(await lease(one)).to.equal(address);
    });

    it("withdraws the name server, and moves it", async () => {
      const one = await machine(2);
      const address = await lease(one);
      await lab.router().start({ nameServer: "none" });
      await nameServerIs(one, undefined);
      await lab.router().start({ nameServer: LAN.secondNameServer });
      await nameServerIs(one, LAN.secondNameServer);
      expect(await one.run(page)).to.include(LAN.outsideName);
      expect(await lab.laptop().run(page)).to.include(LAN.outsideName);
      expect(await one.lanAddress()).to.equal(address);
    });

    it("removes the router and the laptop", async () => {
      await lab.down();
      await expectNoTraces();
      expect((await execa("pgrep", ["-f", "--", `${work}/`], { reject: false })).stdout).to.equal("");
    });
  });

  /** Allows time for the host's PID 1 to reap the processes whose parent was killed. */
  async function expectNoTraces(): Promise<void> {
    await waitFor(async () => (await findTraces(NAME, work)).processes.length === 0, {
      what: "the last process to exit",
      timeoutMs: 3000,
    }).catch(() => undefined);
    expect(await findTraces(NAME, work)).to.deep.equal(NO_TRACES);
  }

  async function upAndDie(dieAt: string): Promise<void> {
    const child = await execa(
      process.execPath,
      [
        ...process.execArgv,
        "--conditions=@cluster-os/source",
        join(import.meta.dirname, "fixtures/up-and-die.ts"),
        JSON.stringify({ lab: { name: NAME, stateFolder: work }, up: options, dieAt }),
      ],
      { reject: false },
    );
    expect(child.signal, child.stderr).to.equal("SIGKILL");
  }
});

async function skipReason(): Promise<string | undefined> {
  if (process.geteuid?.() !== 0) return "booting machines needs root";
  return findTree(REPOSITORY, TREE).then(
    () => undefined,
    (error: unknown) => String(error),
  );
}
