import { parseConfigFile } from "@cluster-os/config";
import { GIB, type InspectedDisk } from "@cluster-os/disks";
import { expect } from "chai";
import {
  chooseDiskForNetworkBoot,
  configFromServer,
  hasRoomForInstaller,
  withTimeLimit,
} from "../../src/install/network-boot.ts";
import { KEY } from "./bench.ts";
import { disk, summary } from "./sample-disks.ts";

describe("the rules of a network boot", () => {
  const blank = disk("sda", "blank");
  const cases: [string, InspectedDisk[], string, { reinstall?: true; hidden?: number }?][] = [
    ["installs on the only disk if it is blank", [blank], "install sda"],
    ["installs if all disks are blank", [blank, disk("sdb", "blank", 900)], "install sdb"],
    ["resumes after a power cut", [blank, disk("sdb", "unfinished")], "install sdb"],
    ["asks if another disk has data", [disk("sdb", "data", 900), blank], "ask sda sdb"],
    ["asks if a USB disk has data", [blank, disk("sdb", "data", 64, { removable: true })], "ask sda"],
    ["asks if a small disk has data", [blank, disk("sdb", "data", 8)], "ask sda"],
    ["asks if a disk cannot be read", [blank, disk("sdb", "unreadable")], "ask sda"],
    ["asks if the firmware hides a disk", [blank], "ask sda", { hidden: 1 }],
    ["asks before it erases a damaged node", [disk("sda", "damaged")], "ask sda"],
    ["keeps a node", [blank, disk("sdb", "installed")], "keep sdb"],
    ["asks before it reinstalls a node", [blank, disk("sdb", "installed")], "ask sdb", { reinstall: true }],
    ["asks after the key i too", [blank, disk("sdb", "data")], "ask sda sdb", { reinstall: true }],
    ["stops without a disk", [], "stop: no disk was found."],
  ];
  for (const [name, disks, expected, { reinstall = false, hidden = 0 } = {}] of cases) {
    it(name, () => {
      const choice = chooseDiskForNetworkBoot(disks, reinstall, { mode: "uefi", hiddenNvmeDisks: hidden });
      expect(summary(choice)).to.equal(expected);
    });
  }

  it("keeps the served settings that find the cluster, and no others", () => {
    const kept = {
      clusterId: "1".repeat(32),
      seeds: ["10.0.0.7:8686"],
      gossipPort: 9000,
      timeSources: [],
      firewall: "on",
    };
    const ignored = {
      joinKey: KEY,
      expect: 1,
      install: { erase: "always" },
      wifi: { ssid: "lab", password: "correct-horse" },
      users: [{ name: "ada" }],
      vlan: 20,
    };
    const served = parseConfigFile(JSON.stringify({ ...kept, ...ignored }));
    expect(parseConfigFile(configFromServer(served))).to.deep.equal(kept);
  });

  it("rejects settings with which the node would found a cluster", () => {
    expect(() => configFromServer({ gossipPort: 9000 })).to.throw("no clusterId");
  });

  it("gives every question a time limit, and leaves countdowns as they are", async () => {
    const limits: (number | undefined)[] = [];
    const ignore = (): void => undefined;
    const screen = withTimeLimit({ show: ignore, log: ignore, ask: async (_, ms) => void limits.push(ms) });
    await screen.ask("Erase?");
    await screen.ask("Restarting.", 5000);
    expect(limits).to.deep.equal([300_000, 5000]);
  });

  it("keeps the installer's files only if 7 GiB stay free", () => {
    expect(hasRoomForInstaller(9 * GIB, 2 * GIB)).to.equal(true);
    expect(hasRoomForInstaller(9 * GIB - 1, 2 * GIB)).to.equal(false);
  });
});
