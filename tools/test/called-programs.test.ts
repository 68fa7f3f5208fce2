import { globSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "chai";
import { REPOSITORY } from "../deb/args.ts";
import { KUBERNETES_PROGRAMS } from "../deb/stage.ts";
import { staticFilesOf } from "../deb/static-files.ts";
import { unitsOf } from "../deb/units.ts";

const DRIVERS = join(REPOSITORY, "libs/kubernetes/src/drivers");
/** The Debian package that provides each external program. */
const DEBIAN: Readonly<Record<string, string>> = {
  cp: "coreutils",
  sync: "coreutils",
  ip: "iproute2",
  iptables: "iptables",
  modprobe: "kmod",
  systemctl: "systemd",
  umount: "mount",
  ctr: "containerd",
};
const ESSENTIAL = ["coreutils", "mount", "systemd"];

describe("programs that the Kubernetes driver calls by name", () => {
  it("are in the package or in one of its dependencies", async () => {
    const called = new Set<string>();
    for (const name of (await readdir(DRIVERS, { recursive: true })).filter((one) =>
      /^(?!k3s\/).*\.ts$/.test(one),
    )) {
      const text = await readFile(join(DRIVERS, name), "utf8");
      for (const [, program = ""] of text.matchAll(/(?:(?:execute|attempt)\(\w+, |\bfile: )"([\w-]+)"/g))
        called.add(program);
    }
    expect(called.size).to.be.greaterThan(5);
    const control = await Promise.all(
      ["cluster-os", "cluster-os-kubernetes"].map((name) =>
        readFile(join(REPOSITORY, "infra/deb", name, "control"), "utf8"),
      ),
    );
    const missing = [...called].filter((program) => {
      if (KUBERNETES_PROGRAMS.includes(program)) return false;
      const owner = DEBIAN[program];
      return owner === undefined || !(ESSENTIAL.includes(owner) || control.join().includes(owner));
    });
    expect(missing).to.deep.equal([]);
  });
});

describe("programs that cluster-os-image calls by name", () => {
  /** The Debian package of each program. The first four are essential. */
  const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
    coreutils: ["chroot", "cp", "sync"],
    dash: ["sh"],
    dpkg: ["dpkg-deb"],
    "util-linux": ["blkid", "blockdev", "findmnt", "flock", "lsblk", "wipefs"],
    dosfstools: ["mkfs.vfat"],
    e2fsprogs: ["debugfs", "mkfs.ext4"],
    efibootmgr: ["efibootmgr"],
    fdisk: ["sfdisk"],
    iproute2: ["ip"],
    kbd: ["setlogcons"],
    mount: ["mount", "umount"],
    "openssh-server": ["ssh-keygen"],
    procps: ["kill"],
    rfkill: ["rfkill"],
    "squashfs-tools": ["unsquashfs"],
    systemd: ["journalctl", "systemctl"],
    udev: ["udevadm"],
  };

  async function matchesIn(paths: readonly string[], pattern: RegExp): Promise<string[]> {
    const found = globSync([...paths], { cwd: REPOSITORY });
    const texts = await Promise.all(found.map((path) => readFile(join(REPOSITORY, path), "utf8")));
    return texts.flatMap((text) => [...text.matchAll(pattern)].map(([, program = ""]) => program));
  }

  it("are in the package or in one of its dependencies", async () => {
    const { entries } = await unitsOf("cluster-os-image");
    const units = entries.map((entry) => `infra/systemd/${entry}`);
    const inCode = /(?:\b(?:run|tryRun)\(|execFile\)\(|runLocked\(\s*\w+,\s*\[)\s*"([\w.-]+)"/g;
    const called = new Set([
      ...(await matchesIn(["apps/installer/src/**/*.ts", "libs/disks/src/**/*.ts"], inCode)),
      ...(await matchesIn(units, /^Exec\w+=[-+]*(?:\/usr)?\/s?bin\/(\S+)/gm)),
    ]);
    expect([...called]).to.include.members(["journalctl", "sfdisk", "rfkill", "cluster-os-setup"]);
    const [depends = ""] = await matchesIn(["infra/deb/cluster-os-image/control"], /^Depends: (.*)$/gm);
    const installed = [...Object.keys(PROGRAMS).slice(0, 4), ...depends.split(/[, ]+/)];
    const available = [
      ...(await readdir(join(staticFilesOf("cluster-os-image"), "usr/sbin"))),
      ...installed.flatMap((name) => PROGRAMS[name] ?? []),
    ];
    expect([...called].filter((program) => !available.includes(program))).to.deep.equal([]);
  });
});
