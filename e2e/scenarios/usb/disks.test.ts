import { randomBytes } from "node:crypto";
import { mkdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { CONFIG_FILE_PATH, parseConfigFile } from "@cluster-os/config";
import { Pc, SD_SERIAL, Site, Stick, TIMEOUT_SCALE, type Media, type PcDisk } from "@cluster-os/lab-pc";
import { expect } from "chai";
import {
  addWindowsLayout,
  bootFlagOf,
  createBlankDisk,
  readGrubEnvironment,
  setOneTimeEntry,
} from "../../support/pc/disk-images.ts";
import { verifiedRelease } from "../../support/pc/release.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("disks");
// A node that waits for two others never starts Kubernetes.
const stick = new Stick(site, { timeoutScale: TIMEOUT_SCALE, expect: 3 });
const pcs = {
  ahci: new Pc(site, "ahci", 1, "bios"),
  nvme: new Pc(site, "nvme", 2, "secure-boot"),
  sd: new Pc(site, "sd", 3, "bios"),
  windows: new Pc(site, "windows", 4, "bios"),
  iso: new Pc(site, "iso", 5, "secure-boot"),
};
const images = join(site.directory, "disks");
const joinKey = randomBytes(32).toString("base64");
const FROM_STICK = { stick: stick.image, first: "stick" } as const;

scenario({
  nodes: 0,
  capabilities: ["shipped-kernel"],
  needs: ["images", "release"],
  minutes: 60,
  diskGib: 16,
});

describe("the released installer on second-hand PCs", function () {
  usePcs(this, site, Object.values(pcs), { independent: true });
  let iso = "";

  before("verify the release and write the stick", async () => {
    const release = await verifiedRelease();
    iso = release.iso;
    await stick.unpack(release.stick);
  });

  beforeEach("create the disk directory", () => mkdir(images, { recursive: true }));

  afterEach("switch off and delete the disks", async () => {
    for (const pc of Object.values(pcs)) await pc.powerOff();
    await rm(images, { recursive: true, force: true });
  });

  it("AHCI: installs by BIOS, and the stick repairs the node and honors grub-reboot", async () => {
    const pc = pcs.ahci;
    const disk = await blankDisk("ahci", "sata", 40);
    const disks = [disk];
    await stick.configure({ joinKey, label: "kept", wifi: { ssid: "Lab", password: "mistyped" } });
    await pc.reset();
    expect(await finish(await boot(pc, { disks, ...FROM_STICK }))).not.to.include("boot order");
    expect(await bootFlagOf(disk.file)).to.equal(0x80);

    await expectToBoot(pc, { disks });
    await pc.untilSsh();
    const uuid = await pc.run("findmnt", "--noheadings", "--output=UUID", "/");
    const kernel = await pc.run("uname", "-r");
    await pc.run("sed", "-i", String.raw`/^submenu/,$ s/^\s*linux\s.*/& test.once=1/`, "/boot/grub/grub.cfg");
    await pc.run("grub-reboot", `gnulinux-advanced-${uuid}>gnulinux-${kernel}-advanced-${uuid}`);
    await pc.run("sync");

    const lostKey = await site.publicKey();
    await site.newSshKey();
    const wifi = { ssid: "Lab", password: "corrected" };
    await stick.configure({ joinKey, label: "ignored", wifi });
    const repair = await boot(pc, { disks, ...FROM_STICK });
    await repair.until("Reinstall Cluster-OS", 3, 200);
    await pc.press("down");
    await pc.press("ret");
    await repair.until("Type YES", 5);
    await pc.type("YES");
    await repair.until("Repair complete", 2);

    // The PC restarts, with the stick still first in its boot order.
    await repair.until("cluster-os: ", 8);
    await pc.untilSsh();
    expect(await pc.run("cat", "/proc/cmdline")).to.include("test.once=1");
    expect(await pc.run("grub-editenv", "list")).to.match(/^next_entry=$/m);
    expect(await pc.run("cat", "/root/.ssh/authorized_keys")).not.to.include(lostKey);
    expect(await pc.run("cat", "/var/lib/iwd/Lab.psk")).to.include("Passphrase=corrected");
    expect(parseConfigFile(await pc.run("cat", CONFIG_FILE_PATH))).to.deep.include({
      joinKey,
      label: "kept",
      wifi,
    });
  });

  it("NVMe: installs on 4 KiB sectors with Secure Boot, and the signed GRUB honors grub-reboot", async () => {
    const pc = pcs.nvme;
    const disk = await blankDisk("nvme-4k", "nvme", 40);
    const disks = [disk];
    await stick.configure({ joinKey });
    await pc.reset();
    const screen = await finish(await boot(pc, { disks, ...FROM_STICK }));
    expect(screen)
      .to.include("Installing on /dev/nvme0n1 ")
      .and.not.include("Warning: no firmware boot entry");
    expect(await bootFlagOf(disk.file)).to.equal(0);

    await setOneTimeEntry(site, disk.file, "1>0");
    expect(await readGrubEnvironment(site, disk.file)).to.match(/^next_entry=1>0$/m);
    const once = await boot(pc, { disks, ...FROM_STICK });
    await once.until("Loading initial ramdisk", 4);
    await pc.powerOff();
    expect(await once.screen())
      .to.include("Boot the installed Cluster-OS")
      .and.include("Booting `Advanced options");
    expect(await readGrubEnvironment(site, disk.file)).to.match(/^next_entry=$/m);

    await expectToBoot(pc, { disks });
    await pc.untilSsh();
    expect(await pc.run("cat", "/sys/block/nvme0n1/queue/logical_block_size")).to.equal("4096");
    expect(await pc.run("mokutil", "--sb-state")).to.include("SecureBoot enabled");
  });

  it("Windows: offers the blank disk, and erases the Windows disk when the user chooses it", async () => {
    const pc = pcs.windows;
    const [windows, blank] = [await blankDisk("ahci", "windows", 40), await blankDisk("ahci", "blank", 60)];
    const disks = [windows, blank];
    await addWindowsLayout(site, windows.file);
    const { mtimeMs } = await stat(blank.file);
    await stick.configure({ joinKey });
    await pc.reset();
    const installer = await boot(pc, { disks, ...FROM_STICK });
    await installer.until("Using disk 1 in 30 seconds", 5);
    await pc.type("2");
    await installer.until("Type ERASE to erase it", 1);
    await pc.screenshot("erase");
    await pc.type("ERASE");
    const screen = await finish(installer);
    expect(screen).to.match(/1\. .*serial disk-2\) is blank/);
    expect(screen).to.match(
      /2\. .*serial disk-1\) has data: vfat.*Microsoft reserved.*ntfs "Windows".*ntfs "Recovery"/,
    );
    expect(screen)
      .to.match(/Installing on .*serial disk-1\)/)
      .and.include("Change the boot order");
    expect(await stat(blank.file)).to.include({ mtimeMs, blocks: 0 });
    await expectToBoot(pc, { disks });
  });

  it("ISO: boots from a CD with Secure Boot, and chooses the blank disk", async () => {
    const pc = pcs.iso;
    const settings = join(images, "settings.img");
    await site.tool(["mkfs.vfat", "-C", "-n", "CLUSTER-OS", settings, "8192"]);
    await site.tool(["mcopy", "-i", settings, "-", "::cluster-os.yaml"], "expect: 3\n");
    await pc.reset();
    const installer = await boot(pc, {
      disks: [await blankDisk("ahci", "sata", 40)],
      cdrom: iso,
      stick: settings,
    });
    await installer.until("Verifying the system image", 6);
    await pc.powerOff();
    expect(await installer.screen()).to.match(/serial disk-1\) is blank/);
    expect(parseConfigFile(await site.tool(["mtype", "-i", settings, "::cluster-os.yaml"])).joinKey).to.be.a(
      "string",
    );
  });

  // QEMU writes to an SD card one sector at a time, so this test is the slowest.
  it("SD: installs on a card of 32 GB that a list in install.disk names", async () => {
    const pc = pcs.sd;
    const disks = [await blankDisk("sd", "card", 32)];
    await stick.configure({ joinKey, install: { disk: ["in-another-pc", SD_SERIAL] } });
    await pc.reset();
    expect(await finish(await boot(pc, { disks, ...FROM_STICK }))).to.include("Installing on /dev/mmcblk0 ");
    await expectToBoot(pc, { disks });
  });
});

/** A PC since it was last switched on. */
interface Boot {
  readonly pc: Pc;
  /** What the serial port has printed. */
  screen(): Promise<string>;
  until(text: string, minutes: number, everyMs?: number): Promise<void>;
}

/** Cuts the power if the PC is on, and switches it on. */
async function boot(pc: Pc, media: Media): Promise<Boot> {
  await pc.powerOff();
  const { length } = await pc.serial();
  await pc.powerOn(media);
  const screen = async (): Promise<string> => (await pc.serial()).slice(length);
  return {
    pc,
    screen,
    until: (text, minutes, everyMs = 1000) =>
      pc.until(text.trim(), async () => (await screen()).includes(text), minutes, everyMs),
  };
}

/** Waits for the installer to finish, switches the PC off, and returns what the installer printed. */
async function finish(installer: Boot): Promise<string> {
  await installer.until("Verifying the system image", 5);
  await installer.until("Installing on ", 5);
  // The total time depends on how fast the host emulates the disk, so only a stall is a failure.
  let screen = await installer.screen();
  while (!screen.includes("Restarting in ")) {
    const { length } = screen;
    const hasGrown = async (): Promise<boolean> => (screen = await installer.screen()).length > length;
    await installer.pc.until(`the step after "${screen.trim().split("\n").at(-1)}"`, hasGrown, 15, 1000);
  }
  await installer.pc.powerOff();
  expect(screen).to.include("Installation complete");
  return screen;
}

/** Boots without the stick, up to the node's first status line. */
async function expectToBoot(pc: Pc, media: Media): Promise<void> {
  const system = await boot(pc, media);
  await system.until("Loading Linux", 3);
  await system.until("cluster-os: ", 8);
}

async function blankDisk(kind: PcDisk["kind"], name: string, gib: number): Promise<PcDisk> {
  const file = join(images, `${name}.raw`);
  await createBlankDisk(file, gib);
  return { kind, file };
}
