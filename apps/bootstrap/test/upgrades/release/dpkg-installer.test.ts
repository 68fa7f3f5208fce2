import { readFile, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { mayRollBack, releaseInstaller } from "../../../src/upgrades/release/dpkg-installer.ts";
import type { ReleaseInstaller } from "../../../src/upgrades/release/installer.ts";
import { findTree, scratchSystem, type TestPackage } from "./scratch-system.ts";

const PIN = "etc/default/grub.d/99-cluster-os-kernel.cfg";
const HANG_ONCE = "#!/bin/sh\n[ -e /hung ] || { echo yes >/hung; sleep 600; }\n";
const core = (version: string, files = {}, fields = ""): TestPackage => ({
  name: "cluster-os",
  version,
  fields,
  files: {
    "etc/cluster-os/edited": version,
    "etc/cluster-os/plain": version,
    "DEBIAN/conffiles": "/etc/cluster-os/edited\n/etc/cluster-os/plain\n",
    ...files,
  },
});
const feature = (version: string, name = "cluster-os-slurm") => ({
  name,
  version,
  fields: `Depends: cluster-os (= ${version})\n`,
});
const kubernetes = (version: string, name = "cluster-os-kubernetes") => ({
  name,
  version,
  fields: `Kubernetes-Version: v1.${version}\n`,
});
const kernel = (version: string): TestPackage[] => [
  { name: "linux-image-amd64", version, fields: `Depends: linux-image-${version}\n` },
  { name: `linux-image-${version}`, version, files: { [`boot/vmlinuz-${version}`]: "" } },
];
const NEXT = [core("2"), feature("2")];

describe("the release installer, with real apt and dpkg", function () {
  this.timeout(300_000);
  let tree = "";
  let system: Awaited<ReturnType<typeof scratchSystem>>;
  let installer: ReleaseInstaller;
  let attempts = 0;

  before(async function () {
    tree = (await findTree()) ?? this.skip();
  });
  beforeEach(async () => {
    system = await scratchSystem(tree, [
      core("1"),
      feature("1"),
      kubernetes("1"),
      { name: "libold", version: "1" },
      ...kernel("6.9"),
    ]);
    installer = releaseInstaller(Timeouts.DEFAULT, system.root);
  });
  afterEach(() => system.remove());

  const supervise = () => system.run("sh", "/var/lib/cluster-os/upgrade-attempt-1/upgrade-node", "supervise");
  const until = (what: string, condition: () => Promise<boolean>) =>
    waitFor(condition, { what, timeoutMs: 120_000, everyMs: 100 });
  const versions = (...names: string[]) =>
    Promise.all(names.map((name) => system.read(`usr/share/${name}/a file`)));
  const checkResult = (bundle: string, debian = false) =>
    installer.check(bundle, { debian }).then(() => "accepted", String);
  const start = (bundle: string, options = {}) =>
    installer.start(bundle, { id: String(++attempts), debian: false, timeoutSeconds: 120, ...options });

  async function succeed(): Promise<void> {
    const confirm = until("the trial", async () => (await installer.attempt())?.phase === "trial").then(
      async () => {
        expect(await mayRollBack(system.root)).to.equal(true);
        await installer.confirm();
      },
    );
    await Promise.all([supervise(), confirm]);
    expect(await mayRollBack(system.root)).to.equal(false);
  }

  async function expectRollback(why: string): Promise<void> {
    await supervise();
    const attempt = await installer.attempt();
    expect(attempt?.phase).to.equal("failed");
    expect(await mayRollBack(system.root)).to.equal(false);
    expect(attempt?.reason).to.contain(why).and.contain("previous Cluster-OS packages again");
    expect(await versions("cluster-os", "cluster-os-slurm")).to.deep.equal(["1", "1"]);
    expect((await system.run("dpkg", "--audit")).stdout).to.equal("");
  }

  async function bootInto(version: string): Promise<void> {
    await system.run("rm", "/run/cluster-os-upgrade-reboot");
    await system.write({ "running-kernel": version });
  }

  async function installKernel(timeoutSeconds: number): Promise<void> {
    await system.write({
      "boot/grub/grub.cfg": "submenu 'gnulinux-advanced-UUID' {\nmenuentry 'gnulinux-6.12-advanced-UUID' {\n",
    });
    await start(await system.bundle([...NEXT, ...kernel("6.12")]), { debian: true, timeoutSeconds });
    await supervise();
    expect(await system.read("calls")).to.contain(
      "grub-reboot gnulinux-advanced-UUID>gnulinux-6.12-advanced-UUID\nsystemctl reboot",
    );
    expect(await system.read(PIN)).to.contain("GRUB_TOP_LEVEL=/boot/vmlinuz-6.9\n");
  }

  it("upgrades the node's own packages with their new dependencies, and nothing else", async () => {
    const libraries = ["libnew", "libold"].map((name) => ({ name, version: "2" }));
    const packages = [
      core("2", {}, "Depends: libnew\n"),
      feature("2"),
      ...libraries,
      kubernetes("2"),
      feature("2", "cluster-os-storage"),
    ];
    const bundle = await system.bundle(packages);
    expect(await installer.check(bundle, { debian: false })).to.include({
      version: "2",
      isCurrent: false,
      needsReboot: false,
    });
    await start(bundle);
    await succeed();
    expect(await versions(...packages.map(({ name }) => name))).to.deep.equal([
      "2",
      "2",
      "2",
      "1",
      "1",
      undefined,
    ]);
    expect(await installer.check(bundle, { debian: false })).to.include({ isCurrent: true });
    expect(await installer.check(bundle, { debian: true })).to.include({ needsReboot: true });
  });

  it("rolls back without a confirmation, and keeps an edited conffile through the next upgrade", async () => {
    await system.write({ "etc/cluster-os/edited": "mine" });
    const bundle = await system.bundle(NEXT);
    await start(bundle, { timeoutSeconds: 1 });
    await expectRollback("not healthy within 1 s");
    expect(await installer.confirm().catch(String)).to.contain("phase failed");
    expect(await system.read("etc/cluster-os/plain")).to.equal("1");
    await start(bundle);
    await succeed();
    expect(await system.read("etc/cluster-os/edited")).to.equal("mine");
    expect(await system.read("etc/cluster-os/plain")).to.equal("2");
  });

  it("rolls back a package whose script fails", async () => {
    await start(await system.bundle([core("2", { "DEBIAN/postinst": "#!/bin/sh\nexit 1\n" }), feature("2")]));
    await expectRollback("the installation failed");
  });

  const interruptions = {
    "its own package": [core("2", { "DEBIAN/preinst": HANG_ONCE }), feature("2")],
    "a Debian package": [...NEXT, { name: "libold", version: "2", files: { "DEBIAN/preinst": HANG_ONCE } }],
  };
  for (const [what, packages] of Object.entries(interruptions))
    it(`repairs an installation that was killed in ${what}`, async () => {
      await start(await system.bundle(packages), { debian: packages.length > 2 });
      const running = supervise();
      await until("the unpacking", async () => (await system.read("hung")) !== undefined);
      running.kill();
      await running.catch(String);
      await expectRollback("interrupted");
    });

  it("makes a new kernel the default only after its trial, and tries one again that did not boot", async () => {
    await installKernel(120);
    await bootInto("6.9");
    await expectRollback("fell back from the new kernel 6.12");
    await installKernel(120);
    await bootInto("6.12");
    await succeed();
    expect(await system.read(PIN)).to.equal(undefined);
  });

  it("reboots into the old kernel after an unhealthy trial", async () => {
    await installKernel(1);
    await bootInto("6.12");
    await supervise();
    await bootInto("6.9");
    await expectRollback("not healthy");
    expect([await system.read("boot/vmlinuz-6.12"), await system.read(PIN)]).to.deep.equal([
      undefined,
      undefined,
    ]);
  });

  it("holds back a bundle's unsupported SLURM, and rejects a kernel without the headers that DKMS needs", async () => {
    const slurmd = (version: string) => ({ name: "slurmd", version, fields: "Source: slurm-wlm\n" });
    await system.install([slurmd("24.11.5-1")]);
    const check = await installer.check(await system.bundle([...NEXT, slurmd("25.05.1-1")]), {
      debian: true,
    });
    expect(check).to.deep.include({ needsReboot: false, heldBack: ["slurmd 25.05.1-1"] });
    await system.write({ "var/lib/dkms/demo/1/source": "", "boot/grub/grub.cfg": "" });
    expect(await checkResult(await system.bundle([...NEXT, ...kernel("6.12")]), true)).to.contain(
      "need linux-headers-6.12",
    );
  });

  it("rejects a bundle that does not fit the node", async () => {
    const cases: readonly [string, TestPackage[], boolean?][] = [
      ["downgrade from 1 to 0.9", [core("0.9")]],
      ["other Kubernetes distribution", [...NEXT, kubernetes("2", "cluster-os-k3s")]],
      ["too little disk space", [core("2", {}, "Installed-Size: 9000000\n"), feature("2")]],
      ["libmissing", [core("2", {}, "Depends: libmissing\n"), feature("2")]],
      [
        "libmissing",
        [core("2", {}, "Depends: libmissing\n"), feature("2"), { name: "libold", version: "2" }],
        true,
      ],
      ["cluster-os-slurm", [core("2")]],
      ["no Debian updates", NEXT, true],
      ["does not boot with GRUB", [...NEXT, ...kernel("6.12")], true],
    ];
    for (const [message, packages, debian] of cases)
      expect(await checkResult(await system.bundle(packages), debian)).to.contain(message);
    expect(await installer.attempt()).to.equal(undefined);
  });

  it("takes the packages of its own architecture from a bundle", async () => {
    const build = (architecture: string, version = "2"): TestPackage[] =>
      [core(version, { "usr/share/architecture": architecture }), feature(version)].map((one) => ({
        ...one,
        architecture,
      }));
    expect(await checkResult(await system.bundle(build("arm64")))).to.contain("no packages for amd64");
    expect(await installer.check(await system.bundle(build("arm64", "1")), { debian: false })).to.include({
      isCurrent: true,
    });
    const bundle = await system.bundle([...build("arm64"), ...build("amd64")]);
    expect((await installer.check(bundle, { debian: false })).architectures).to.have.members([
      "amd64",
      "arm64",
    ]);
    await start(bundle);
    await succeed();
    expect(await system.read("usr/share/architecture")).to.equal("amd64");
  });

  it("rejects a damaged bundle, and any other signer after the first signed upgrade", async () => {
    const [key, other] = [join(system.root, "key"), join(system.root, "other")];
    for (const file of [key, other]) await execa("ssh-keygen", ["-t", "ed25519", "-N", "", "-f", file]);
    const bundle = await system.bundle(NEXT, key);
    await start(bundle);
    await succeed();
    const bytes = await readFile(bundle, "latin1");
    for (const [from, to, message] of [
      ['"format": 1', '"format": 3', "newer format"],
      ["trixie", "trixiE", "signature is wrong"],
      ["a file", "b file", "wrong checksum"],
    ] as const) {
      await writeFile(bundle, bytes.replace(from, to), "latin1");
      expect(await checkResult(bundle)).to.contain(message);
    }
    await truncate(bundle, 10_000);
    expect(await checkResult(bundle)).to.contain("truncated");
    expect(await checkResult(key)).to.contain("not a Cluster-OS bundle");
    expect(await checkResult(await system.bundle(NEXT, other))).to.contain("its key is not in");
    expect(await checkResult(await system.bundle(NEXT))).to.contain("not signed");
  });
});
