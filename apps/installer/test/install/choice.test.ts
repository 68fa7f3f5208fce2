import type { InspectedDisk } from "@cluster-os/disks";
import { expect } from "chai";
import { chooseDisk, consentedDisk, diskLine, type DiskRule } from "../../src/install/choice.ts";
import { disk, summary } from "./sample-disks.ts";

const usb = { removable: true };
const native4k = { sectorBytes: 4096 };
const always = { erase: "always" } as const;
const never = { erase: "never" } as const;

describe("choosing a disk", () => {
  const cases: [string, InspectedDisk[], DiskRule & { reinstall?: true; mode?: "bios" }, string | RegExp][] =
    [
      ["the largest blank disk", [disk("sda", "blank"), disk("sdb", "blank", 900)], {}, "install sdb"],
      [
        "NVMe before a larger disk",
        [disk("sda", "blank", 900), disk("nvme0n1", "blank")],
        {},
        "install nvme0n1",
      ],
      [
        "equal disks by serial number",
        [disk("sda", "blank"), disk("sdb", "blank", 500, { serial: "A" })],
        {},
        "install sdb",
      ],
      [
        "a blank disk before one with data",
        [disk("nvme0n1", "data"), disk("sda", "blank")],
        always,
        "install sda",
      ],
      [
        "an unfinished disk before a blank one",
        [disk("nvme0n1", "blank"), disk("sda", "unfinished")],
        never,
        "install sda",
      ],
      ["exactly the minimum size", [disk("sda", "blank", 20)], {}, "install sda"],
      ["below the minimum size", [disk("sda", "blank", 19.999)], {}, /every disk is too small/],
      ["only the stick", [disk("sda", "stick")], always, /no disk was found/],
      ["the named stick", [disk("sda", "stick")], { ...always, disk: "SN-sda" }, /holds the installer/],
      ["a USB disk", [disk("sda", "blank", 500, usb)], always, /none of the disks/],
      ["a named USB disk", [disk("sda", "blank", 500, usb)], { disk: "sn-SDA" }, "install sda"],
      ["a read-only disk", [disk("sda", "blank", 500, { readOnly: true })], {}, /none of the disks/],
      ["an unreadable disk", [disk("sda", "unreadable")], always, /none of the disks/],
      [
        "a by-id path",
        [disk("sda", "blank"), disk("sdb", "blank")],
        { disk: "/dev/disk/by-id/ata-Model_sdb" },
        "install sdb",
      ],
      ["a named disk with data", [disk("sda", "blank"), disk("sdb", "data")], { disk: "SN-sdb" }, "ask sdb"],
      ["a named disk that is missing", [disk("sda", "blank")], { disk: "sda" }, /no such disk/],
      [
        "a list with one disk of this host",
        [disk("sda", "blank", 900), disk("sdb", "data")],
        { disk: ["other", "SN-sdb"] },
        "ask sdb",
      ],
      [
        "the first disk of a list",
        [disk("sda", "blank", 900), disk("sdb", "blank")],
        { disk: ["SN-sdb", "SN-sda"] },
        "install sdb",
      ],
      [
        "a list whose first disk is too small",
        [disk("sda", "blank", 8), disk("sdb", "blank")],
        { disk: ["SN-sda", "SN-sdb"] },
        "install sdb",
      ],
      [
        "a list without a disk of this host",
        [disk("sda", "blank")],
        { disk: ["a", "b"] },
        /2 disks, but .* no such disk/,
      ],
      ["4 KiB sectors by UEFI", [disk("sda", "blank", 500, native4k)], {}, "install sda"],
      ["4 KiB sectors by BIOS", [disk("sda", "blank", 500, native4k)], { mode: "bios" }, /none of the disks/],
      [
        "named 4 KiB sectors by BIOS",
        [disk("sda", "blank", 500, native4k)],
        { mode: "bios", disk: "SN-sda" },
        /started by UEFI/,
      ],
      ["an empty name", [disk("sda", "blank", 500, { serial: "" })], { disk: "" }, /no such disk/],
      [
        "a named disk that is too small",
        [disk("sda", "blank", 8), disk("sdb", "blank")],
        { disk: "SN-sda" },
        /too small/,
      ],
      [
        "a serial number of two disks",
        [disk("sda", "blank"), disk("sdb", "blank", 500, { serial: "SN-sda" })],
        { disk: "SN-sda" },
        /matches 2 disks/,
      ],
      [
        "only data",
        [disk("sda", "data"), disk("nvme0n1", "data"), disk("sdb", "data", 500, usb)],
        {},
        "ask nvme0n1 sda",
      ],
      ["only data, always", [disk("sda", "data"), disk("sdb", "data", 900)], always, "countdown sdb"],
      ["only data, never", [disk("sda", "data")], never, /install.erase is never/],
      ["a damaged installation", [disk("sda", "damaged")], {}, "ask sda"],
      [
        "a damaged installation before other data",
        [disk("nvme0n1", "data"), disk("sda", "damaged")],
        always,
        "countdown sda",
      ],
      ["an installation", [disk("sda", "installed"), disk("nvme0n1", "blank")], always, "keep sda"],
      [
        "an installation on another disk",
        [disk("sda", "installed"), disk("sdb", "blank")],
        { disk: "SN-sdb" },
        "keep sda",
      ],
      [
        "an installation on the named USB disk",
        [disk("sda", "installed", 500, usb)],
        { disk: "SN-sda" },
        "keep sda",
      ],
      [
        "reinstalling",
        [disk("sda", "installed"), disk("sdb", "blank")],
        { ...always, reinstall: true },
        "ask sda",
      ],
      [
        "reinstalling a damaged one",
        [disk("sda", "damaged"), disk("sdb", "blank")],
        { reinstall: true },
        "ask sda",
      ],
      ["reinstalling over data", [disk("sda", "data")], { ...always, reinstall: true }, "ask sda"],
      [
        "reinstalling, never",
        [disk("sda", "installed")],
        { ...never, reinstall: true },
        /install.erase is never/,
      ],
      ["reinstalling on a blank host", [disk("sda", "blank")], { reinstall: true }, "install sda"],
      [
        "reinstalling on another disk",
        [disk("sda", "installed"), disk("sdb", "blank")],
        { disk: "SN-sdb", reinstall: true },
        "ask sdb",
      ],
    ];
  for (const [name, disks, { reinstall = false, mode, ...rule }, expected] of cases) {
    it(`${name}: ${String(expected)}`, () => {
      for (const order of [disks, disks.toReversed()]) {
        const actual = summary(chooseDisk(order, rule, reinstall, mode ?? "uefi"));
        if (typeof expected === "string") expect(actual).to.equal(expected);
        else expect(actual).to.match(/^stop/).and.match(expected);
      }
    });
  }

  it("shows the model, size, serial number and contents of a disk", () => {
    expect(diskLine(disk("sda", "data"), {}, "uefi")).to.equal(
      '/dev/sda (Model, 500 GB, serial SN-sda) has data: ntfs "Windows" 499 GB',
    );
    expect(diskLine(disk("sda", "blank", 19.99), {}, "uefi"))
      .to.contain("19.9 GB")
      .and.contain("the minimum is 20 GB");
  });
});

describe("consent at the keyboard", () => {
  const cases: [string, string[], string | undefined][] = [
    ["ERASE", ["a"], "a"],
    [" erase ", ["a"], "a"],
    ["erase 2", ["a", "b"], "b"],
    ["erase", ["a", "b"], undefined],
    ["erase 0", ["a", "b"], undefined],
    ["erase 3", ["a", "b"], undefined],
    ["", ["a"], undefined],
    ["y", ["a"], undefined],
    ["do not erase", ["a"], undefined],
    ["Type ERASE to erase it, or press Enter to cancel:", ["a"], undefined],
  ];
  for (const [answer, offered, expected] of cases) {
    it(`"${answer}" with ${offered.length} offered: ${expected ?? "none"}`, () => {
      expect(consentedDisk(answer, offered)).to.equal(expected);
    });
  }
});
