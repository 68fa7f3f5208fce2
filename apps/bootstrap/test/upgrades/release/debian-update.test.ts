import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { releaseInstaller } from "../../../src/upgrades/release/dpkg-installer.ts";
import type { ReleaseInstaller } from "../../../src/upgrades/release/installer.ts";
import { driverPackages } from "../../../src/upgrades/release/packages/drivers.ts";
import { SUPPORTED_SERIES_PINS } from "../../../src/upgrades/release/packages/series.ts";
import type { Update } from "../../../src/upgrades/release/protocol.ts";
import { startMirror } from "./mirror.ts";
import { findTree, scratchSystem, type TestPackage } from "./scratch-system.ts";

const DEB = join(import.meta.dirname, "../../../../../infra/deb");
const CARD = "sys/bus/pci/devices/0000:01:00.0";
const NVIDIA_DRIVER = "usr/lib/cluster-os/libexec/nvidia-driver";
const SECURE_BOOT = "sys/firmware/efi/efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c";
const GRUB = { "boot/grub/grub.cfg": "menuentry 'gnulinux-6.12-advanced-UUID' {\n" };

const deb = (name: string, version: string, fields = "", files = {}): TestPackage => ({
  name,
  version,
  fields,
  files,
});
const from = (source: string, name: string, version: string) =>
  deb(name, version, `Source: ${source}\n`, { [`usr/sbin/${name}`]: version });
const card = (address: string, device: string) =>
  Object.fromEntries(
    Object.entries({ vendor: "0x10de", device, class: "0x030000" }).map(([name, text]) => [
      `sys/bus/pci/devices/${address}/${name}`,
      text,
    ]),
  );
const image = (version: string) =>
  deb(`linux-image-${version}`, version, "", { [`boot/vmlinuz-${version}`]: "" });
const kernel = (version: string) => [
  deb("linux-image-amd64", version, `Depends: linux-image-${version}\n`),
  image(version),
];

describe("Debian updates, with real apt and dpkg and a signed mirror", function () {
  this.timeout(300_000);
  let tree = "";
  let mirror: Awaited<ReturnType<typeof startMirror>>;
  let system: Awaited<ReturnType<typeof scratchSystem>>;
  let installer: ReleaseInstaller;
  let attempts = 0;

  before(async function () {
    tree = (await findTree()) ?? this.skip();
    mirror = await startMirror();
  });
  after(() => (tree ? mirror.stop() : undefined));
  beforeEach(async () => {
    system = await scratchSystem(tree, [deb("cluster-os", "1"), deb("tool", "1")]);
    installer = releaseInstaller(Timeouts.DEFAULT, system.root);
    await system.run("sh", "-c", "rm /etc/apt/sources.list.d/*");
    await system.write({ "etc/apt/trusted.gpg.d/mirror.asc": mirror.key });
  });
  afterEach(async function () {
    if (this.currentTest?.isFailed())
      console.log(await system.read("var/lib/cluster-os/upgrade-attempt-1/log"));
    await system.remove();
  });

  const offer = async (...packages: TestPackage[]) => mirror.offer(await system.buildAll(packages));
  const plan = async (apt: Update["apt"] = { mirror: mirror.url }) =>
    installer.check(await installer.download({ ...apt, isDryRun: true }), { debian: true });
  const rejection = (apt?: Update["apt"]) => plan(apt).then(() => "accepted", String);
  const start = async (timeoutSeconds = 120, apt: Update["apt"] = { mirror: mirror.url }) =>
    installer.start(await installer.download(apt), { id: String(++attempts), debian: true, timeoutSeconds });
  const supervise = () => system.run("sh", "/var/lib/cluster-os/upgrade-attempt-1/upgrade-node", "supervise");
  const installed = async () =>
    (
      await system.run(
        "dpkg-query",
        "--show",
        "--showformat=${db:Status-Status} ${binary:Package} ${Version}\n",
      )
    ).stdout
      .split("\n")
      .flatMap((line) => /^installed (.*)/.exec(line)?.[1] ?? []);
  const reboot = async (version: string) => {
    await system.run("rm", "/run/cluster-os-upgrade-reboot");
    await system.write({ "running-kernel": version });
  };
  const inTrial = async (action: () => Promise<void>) => {
    const isTrial = async () => ["trial", "failed"].includes((await installer.attempt())?.phase ?? "");
    await Promise.all([
      supervise(),
      waitFor(isTrial, { what: "the trial", timeoutMs: 120_000, everyMs: 100 }).then(action),
    ]);
  };

  it("installs what is supported without a reboot, names the rest, and records the time", async () => {
    await system.install([
      from("slurm-wlm", "slurmd", "24.11.5-1"),
      from("ceph", "ceph-osd", "18.2.7-1"),
      deb("rival", "1"),
    ]);
    await offer(
      deb("cluster-os", "2"),
      deb("tool", "1:2", "Depends: libnew\n"),
      deb("libnew", "1"),
      deb("rival", "2", "Conflicts: cluster-os\n"),
      ...["24.11.6-1", "25.05.1-1"].map((version) => from("slurm-wlm", "slurmd", version)),
      from("ceph", "ceph-osd", "19.2.0-1"),
    );
    const before = await installer.updatedAt();
    const check = await plan();
    expect(check.heldBack).to.deep.equal(["ceph-osd 19.2.0-1", "rival 2", "slurmd 25.05.1-1"]);
    expect(check.changes).to.deep.include({ name: "tool", from: "1", to: "1:2" });
    await start();
    await inTrial(() => installer.confirm());
    expect((await installed()).join()).to.equal(
      "ceph-osd 18.2.7-1,cluster-os 1,libnew 1,rival 1,slurmd 24.11.6-1,tool 1:2",
    );
    expect(await system.read("calls")).not.to.contain("reboot");
    expect(await installer.updatedAt()).to.be.above(before);
    expect(await plan()).to.include({ isCurrent: true });
  });

  it("uses the node's own sources through the proxy, and stays on Debian's release", async () => {
    await offer();
    await mirror.publish("debian/dists/forky", await system.buildAll([deb("tool", "3")]));
    await mirror.publish("debian/dists/trixie", await system.buildAll([deb("tool", "2")]));
    await system.write({
      "etc/apt/sources.list.d/debian.sources":
        "Types: deb\nURIs: http://mirror.invalid/debian\nSuites: trixie forky\nComponents: main\n",
    });
    const check = await plan({ proxy: { url: new URL(mirror.url).origin } });
    expect(check).to.deep.include({ changes: [{ name: "tool", from: "1", to: "2" }], heldBack: ["tool 3"] });
  });

  it("never takes a missing source, index or signature for being up to date", async () => {
    expect(await rejection({})).to.contain("no apt source");
    await offer(deb("tool", "2"));
    for (const [path, file] of mirror.files)
      if (path.endsWith(".deb")) mirror.files.set(path, Buffer.alloc(file.length));
    expect(await start().catch(String)).to.contain("cannot download the updates");
    mirror.files.delete("debian-security/dists/trixie-security/main/binary-amd64/Packages");
    expect(await rejection()).to.contain("cannot read the package lists");
    await offer(deb("tool", "2"));
    await system.run("rm", "/etc/apt/trusted.gpg.d/mirror.asc");
    expect(await rejection()).to.contain("is not signed");
    const stopped = await startMirror();
    await stopped.stop();
    expect(await rejection({ mirror: stopped.url })).to.contain("cannot read the package lists");
  });

  it("reboots for a package that a service has mapped, but not for Ceph or a job's library", async () => {
    const packages = (suffix: string) => [
      from("ceph", "ceph-osd", `18.2.${suffix}`),
      from("job", "job", suffix),
      from("munge", "munged", suffix),
    ];
    const maps = (name: string) => `55-56 r-xp 00001000 08:01 12    /usr/sbin/${name}\n`;
    await system.install(packages("1"));
    await system.write({
      "proc/7/cgroup": "0::/system.slice/daemon.service\n",
      "proc/7/maps": maps("ceph-osd") + maps("munged"),
      "proc/8/cgroup": "0::/system.slice/slurmstepd.scope/job_1\n",
      "proc/8/maps": maps("job"),
    });
    await offer(...packages("2").slice(0, 2));
    expect(await plan()).to.include({ isCurrent: false, needsReboot: false, hasCeph: true });
    await offer(...packages("2"));
    expect(await plan()).to.include({ needsReboot: true });
  });

  it("restores the previous packages with their diversions, links and architectures, but not Ceph", async () => {
    const packages = (version: string) => [
      deb("tool", version, version === "2" ? "Depends: libnew\n" : "", {
        "lib/tool": version,
        "usr/bin/tool": version,
      }),
      ...["amd64", "i386"].map((architecture) => ({
        ...deb("libboth", version, "Multi-Arch: same\n"),
        architecture,
      })),
      from("ceph", "ceph-osd", `18.2.${version}`),
    ];
    await system.run("dpkg", "--add-architecture", "i386");
    await system.run("dpkg-divert", "--no-rename", "--local", "/usr/bin/tool");
    await system.install(packages("1"));
    await system.write({ "usr/bin/tool": "mine" });
    await offer(...packages("2"), deb("libnew", "1"));
    const before = await installer.updatedAt();
    await start(1);
    await supervise();
    expect((await installer.attempt())?.reason).to.contain("previous packages again, except those of Ceph");
    expect((await installed()).join()).to.equal(
      "ceph-osd 18.2.2,cluster-os 1,libboth:amd64 1,libboth:i386 1,tool 1",
    );
    const files = await Promise.all(["lib/tool", "usr/bin/tool.distrib", "usr/bin/tool"].map(system.read));
    expect([files, await installer.updatedAt()]).to.deep.equal([["1", "1", "mine"], before]);
  });

  it("installs a kernel with its headers, needs its DKMS modules, and keeps only the previous kernel", async () => {
    await system.install([...kernel("6.9"), image("6.1"), deb("linux-headers-6.1", "6.1")]);
    await system.write({
      ...GRUB,
      "var/lib/dkms/demo/1/6.9": "",
      "usr/bin/dkms":
        '#!/bin/sh\n[ ! -e "/var/lib/dkms/demo/1/$3" ] || echo "demo/1, $3, x86_64: installed"\n',
    });
    const before = await installed();
    await offer(...kernel("6.12"), deb("linux-headers-6.12", "6.12"));
    await start();
    await supervise();
    expect((await installer.attempt())?.reason).to.contain(
      "DKMS module demo was not built for the kernel 6.12",
    );
    expect(await installed()).to.deep.equal(before);
    await offer(...kernel("6.12"), deb("linux-headers-6.12", "6.12", "", { "var/lib/dkms/demo/1/6.12": "" }));
    await start();
    await supervise();
    await reboot("6.12");
    await inTrial(() => installer.confirm());
    expect((await installed()).filter((name) => name.startsWith("linux-")).join()).to.equal(
      "linux-headers-6.12 6.12,linux-image-6.12 6.12,linux-image-6.9 6.9,linux-image-amd64 6.12",
    );
  });

  it("installs a driver from its component, and reports a card that does not work in the trial", async () => {
    const apt = { mirror: mirror.url, driver: "nvidia" } as const;
    const packages = driverPackages("nvidia", "amd64").map((name) => deb(name, "1"));
    const script = await readFile(join(DEB, "../systemd/libexec/nvidia-driver"), "utf8");
    await system.write({ [NVIDIA_DRIVER]: script });
    const ofImage = (await system.run(`/${NVIDIA_DRIVER}`, "packages")).stdout.split("\n");
    expect(ofImage).to.have.members(["linux-image-amd64", ...driverPackages("nvidia", "amd64")]);
    await offer(deb("tool", "1"));
    expect(await rejection(apt)).to.contain("no NVIDIA card");
    await system.write(card("0000:02:00.0", "0x2b85"));
    expect(await rejection(apt)).to.contain("too new");
    await system.write(card("0000:01:00.0", "0x2204"));
    expect(await rejection(apt)).to.contain("install linux-image-amd64");
    await system.install(kernel("6.9"));
    await system.write({ [SECURE_BOOT]: "\x06\0\0\0\x01" });
    expect(await rejection(apt)).to.contain("gpu enroll-key");
    await system.run("rm", `/${SECURE_BOOT}`);
    expect(await rejection(apt)).to.contain("must offer Debian's contrib and non-free");
    await mirror.publish("debian/dists/trixie", await system.buildAll(packages), "non-free");
    await start(120, apt);
    await supervise();
    expect(await installer.attempt(), "without a module").to.include({ phase: "failed" });
    expect(await system.read("calls")).not.to.contain("reboot");
    await system.write({ "usr/lib/modules/6.9/updates/dkms/nvidia-current-uvm.ko": "" });
    await start(120, apt);
    await supervise();
    expect(await system.read("etc/cluster-os/nvidia-device-plugin")).to.equal("");
    await reboot("6.9");
    await inTrial(async () => {
      expect((await installer.attempt())?.problem).to.equal("only 0 of its 1 GPUs work");
      await system.run("ln", "-s", "nvidia", `/${CARD}/driver`);
      await system.write({
        "proc/driver/nvidia/gpus/0000:01:00.0/information": "Device Minor: 0\n",
        "dev/nvidia0": "",
      });
      expect((await installer.attempt())?.problem).to.equal(undefined);
      await installer.confirm();
    });
    await mirror.publish(
      "debian/dists/trixie",
      await system.buildAll(packages.map((one) => ({ ...one, version: "2" }))),
      "non-free",
    );
    expect((await plan()).changes).to.have.length(packages.length);
  });

  it("keeps the units that Cluster-OS replaces masked when Debian's packages are updated", async () => {
    const script = (name: string) => readFile(join(DEB, "cluster-os-jupyter", name), "utf8");
    const files = { "DEBIAN/postinst": await script("postinst"), "DEBIAN/postrm": await script("postrm") };
    const mask = () => system.read("etc/systemd/system/avahi-daemon.service");
    await system.run("rm", "--force", "/etc/systemd/system/avahi-daemon.service");
    await system.install([deb("cluster-os-jupyter", "1", "", files)]);
    await system.install([
      deb("tool", "2", "", {
        "DEBIAN/postinst": "#!/bin/sh\ndeb-systemd-helper unmask avahi-daemon.service\n",
      }),
    ]);
    await system.run("test", "-L", "/etc/systemd/system/avahi-daemon.service");
    await system.run("dpkg", "--remove", "cluster-os-jupyter");
    expect(await mask()).to.equal(undefined);
  });
});

describe("the supported series", () => {
  it("also bind an administrator's own apt commands", async () => {
    const shipped = await readFile(join(DEB, "cluster-os/root/etc/apt/preferences.d/cluster-os"), "utf8");
    expect(shipped).to.equal(SUPPORTED_SERIES_PINS);
  });
});
