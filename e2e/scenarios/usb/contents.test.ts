import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readFile, rm, stat } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { basename, join } from "node:path";
import { parseConfigFile } from "@cluster-os/config";
import { built, partitionOf, Site } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { MINUTE_MS, scenario } from "../../support/scenario.ts";

const RECIPE = join(import.meta.dirname, "../../../infra/image");

scenario({ nodes: 0, needs: ["images"], minutes: 3, diskGib: 3 });

describe("the system on the stick", function () {
  this.timeout(10 * MINUTE_MS);
  const site = new Site("contents");
  const squashfs = join(site.directory, "filesystem.squashfs");
  const read = (path: string): Promise<string> => site.tool(["unsquashfs", "-cat", squashfs, path]);
  let paths: readonly string[] = [];
  const matching = (pattern: RegExp): readonly string[] => paths.filter((path) => pattern.test(path));

  before(async () => {
    await site.openTools();
    const boot = await partitionOf(site, built("cluster-os-usb.img", "usb"), 2);
    await site.tool(["mcopy", "-n", "-i", boot, "::live/filesystem.*", "::live/initrd.img", site.directory]);
    const listing = await site.tool(["unsquashfs", "-ls", "-dest", "root", squashfs]);
    paths = listing.split("\n").map((line) => line.replace(/^root/, ""));
    expect(paths).to.include.members(["/usr/bin/cluster-os", "/usr/sbin/cluster-os-install"]);
  });

  after(() => rm(site.directory, { recursive: true, force: true }));

  it("matches its checksum", async () => {
    const hash = createHash("sha256");
    await pipeline(createReadStream(squashfs), hash);
    expect(JSON.parse(await readFile(join(site.directory, "filesystem.json"), "utf8"))).to.include({
      version: 1,
      sha256: hash.digest("hex"),
      bytes: (await stat(squashfs)).size,
    });
  });

  it("has no identity, key or random seed", async () => {
    expect(
      matching(/^\/var\/lib\/(cluster-os|cloud|iwd)\/|^\/etc\/ssh\/ssh_host_|^\/etc\/munge\/./),
    ).to.deep.equal([]);
    expect(
      matching(/\/(authorized_keys|random-seed|credential\.secret|dbus\/machine-id|.*introspection\/uuid)$/),
    ).to.deep.equal([]);
    expect(await read("etc/machine-id")).to.equal("");
  });

  it("has no password", async () => {
    const accounts = (await read("etc/shadow")).split("\n");
    expect(accounts.map((line) => line.split(":")[0])).to.include("root");
    expect(accounts.filter((line) => !/^[^:]+:[!*]+:/.test(line))).to.deep.equal([]);
  });

  it("has the template as its config file, without a join key", async () => {
    const text = await read("etc/cluster-os/cluster-os.yaml");
    expect(`${text}\n`).to.equal(await readFile(join(RECIPE, "cluster-os.yaml"), "utf8"));
    expect(parseConfigFile(text)).to.have.all.keys("wifi");
  });

  it("has Debian's apt sources and nothing of the build", async () => {
    const sources = "/etc/apt/sources.list.d/debian.sources";
    expect(matching(/^\/etc\/apt\/sources\.list($|\.d\/)/)).to.deep.equal([sources]);
    expect(`${await read(sources)}\n`).to.equal(await readFile(join(RECIPE, "apt/debian.sources"), "utf8"));
    expect(matching(/mmdebstrap|^\/usr\/sbin\/policy-rc\.d$|^\/run\/build|^\/tmp\/./)).to.deep.equal([]);
  });

  it("has AMD's and Intel's microcode and every kind of disk driver in the initramfs of the stick and the disk", async () => {
    const initrd = join(site.directory, "initrd.img");
    const installed = matching(/^\/boot\/initrd\.img-/);
    expect(installed).to.have.length(1);
    await site.tool([
      "sh",
      "-c",
      'unsquashfs -cat "$1" "$2" | cmp - "$3"',
      "sh",
      squashfs,
      ...installed,
      initrd,
    ]);
    // The microcode and the modules are in uncompressed archives, so their names can be read.
    const content = await readFile(initrd);
    const drivers = [
      "ahci",
      "nvme",
      "vmd",
      "sdhci-pci",
      "sdhci-acpi",
      "mmc_block",
      "usb-storage",
      "uas",
      "sr_mod",
    ];
    const files = [
      "microcode/AuthenticAMD.bin",
      "microcode/GenuineIntel.bin",
      ...drivers.map((name) => `/${name}.ko.xz`),
    ];
    expect(files.filter((file) => !content.includes(`${file}\0`))).to.deep.equal([]);
    // Without this setting, the result depends on the build host's CPU.
    expect(await read("etc/default/amd64-microcode")).to.match(/^AMD64UCODE_INITRAMFS=early$/m);
  });

  it("is not marked as installed", () => {
    expect(paths).not.to.include("/boot/cluster-os-installed");
  });

  it("starts none of the services that Cluster-OS controls", async () => {
    const enabled = /^\/etc\/systemd\/system\/.*\.wants\/(haproxy|munge|nftables|sackd|slurm\w+)\.service$/;
    const links = await site.tool(["unsquashfs", "-lls", "-dest", "root", squashfs, "etc/systemd/system"]);
    const isMasked = (path: string): boolean => links.includes(`/system/${basename(path)} -> /dev/null`);
    expect(matching(enabled).filter((path) => !isMasked(path))).to.deep.equal([]);
    expect(paths).to.include("/etc/systemd/system/multi-user.target.wants/cluster-os-bootstrap.service");
  });

  it("has the container images imported", () => {
    expect(matching(/^\/var\/lib\/containerd\/cluster-os-images\/./)).to.have.length(
      matching(/^\/usr\/lib\/cluster-os\/(pod-)?images\/.*\.tar$/).length,
    );
  });
});
