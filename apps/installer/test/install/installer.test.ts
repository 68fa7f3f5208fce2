import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import { Bench, BUILD_TIME, fingerprint, GB, KEY, liveFiles, sh, writeAt, type Loop } from "./bench.ts";

const SETTINGS = `joinKey: ${KEY}\n`;

describe("the installer on loop devices", function () {
  this.timeout(300_000);
  let bench: Bench;
  beforeEach(() => void (bench = new Bench()));
  afterEach(() => bench.close());

  const read = (device: string, path: string): string =>
    bench.within(device, (directory) => fs.readFileSync(join(directory, path), "utf8"));
  const logs = (stick: Loop): string =>
    bench.within(`${stick.path}p1`, (directory) =>
      fs
        .readdirSync(join(directory, "logs"))
        .map((name) => fs.readFileSync(join(directory, "logs", name), "utf8"))
        .join(""),
    );
  const tag = (device: string, name: string): string =>
    sh("blkid", ["-p", "-s", name, "-o", "value", device]);

  /** Runs the installer, and checks that it stopped and left every byte of the disks as it was. */
  async function expectStopped(disks: Loop[], options: Parameters<Bench["run"]>[0] = {}) {
    const before = disks.map(fingerprint);
    const result = await bench.run(options);
    expect(result.screen).to.contain("Installation stopped:").and.not.contain("Installing on ");
    expect(result.next).to.equal("poweroff");
    expect(disks.map(fingerprint)).to.deep.equal(before);
    return result;
  }

  for (const sectorBytes of [512, 4096]) {
    it(`installs unattended on a blank disk with ${sectorBytes}-byte sectors, next to a disk with data`, async () => {
      bench.stick(SETTINGS);
      const data = bench.dataDisk(500 * GB);
      const disk = bench.disk(40 * 2 ** 30, { sectorBytes });
      const before = fingerprint(data);

      const { next, screen, prompts } = await bench.run({ answers: [undefined] });

      expect(screen).to.contain(`Installing on ${disk.path} `).and.contain("Installation complete");
      expect(screen).to.contain('has data: ext4 "photos"').and.contain("Unpacking: 100%");
      expect([next, ...prompts.slice(1)]).to.deep.equal(["reboot", "Restarting in 5 seconds."]);
      expect(fingerprint(data)).to.equal(before);
      expect(sh("sfdisk", ["--verify", disk.path])).to.contain("No errors detected");
      expect(sh("partx", ["-g", "-o", "NAME", disk.path]).split(/\s+/)).to.deep.equal(
        ["bios", "esp", "root", "data"].map((name) => `cluster-os-${name}`),
      );
      sh("e2fsck", ["-fn", `${disk.path}p3`]);
      sh("fsck.vfat", ["-n", `${disk.path}p2`]);
      expect(tag(`${disk.path}p2`, "VERSION")).to.equal("FAT32");
      const uuids = [tag(`${disk.path}p3`, "UUID"), tag(`${disk.path}p2`, "UUID")];
      bench.within(`${disk.path}p3`, (root) => {
        const stat = (path: string) => fs.statSync(join(root, path));
        expect(fs.readFileSync(join(root, "etc/fstab"), "utf8"))
          .to.contain(`UUID=${uuids[0]} / ext4`)
          .and.contain(`UUID=${uuids[1]} /boot/efi vfat`);
        expect(fs.readFileSync(join(root, "etc/cluster-os/cluster-os.yaml"), "utf8")).to.equal(SETTINGS);
        expect(stat("etc/cluster-os/cluster-os.yaml").mode & 0o777).to.equal(0o600);
        expect(stat("lib/tool")).to.include({ uid: 12, gid: 34, mode: 0o104750 });
        expect(stat("usr/lib/clock-epoch").mtimeMs).to.equal(BUILD_TIME * 1000);
        expect(fs.readdirSync(join(root, "boot")).sort()).to.deep.equal(["cluster-os-installed", "vmlinuz"]);
        for (const [path, content] of Object.entries(liveFiles())) {
          const kept = join("var/lib/cluster-os-installer", path);
          expect(fs.readFileSync(join(root, kept)).equals(Buffer.from(content)), path).to.equal(true);
          expect(stat(kept).mode & 0o777).to.equal(0o644);
        }
      });
    });
  }

  describe("settings", () => {
    it("creates one join key for all hosts, and keeps secrets out of the screen and the logs", async () => {
      const text = "# Grüße\r\nwifi:\r\n  ssid: lab\r\n  password: correct-horse\r\n";
      const stick = bench.stick(Buffer.from(`\uFEFF${text}`, "utf16le"));
      const first = bench.disk(20 * GB);
      const one = await bench.run();
      bench.unplug(first);
      const second = bench.disk(20 * GB);
      const two = await bench.run();

      expect(one.screen).to.contain("Created a join key").and.contain("now a password");
      expect(two.screen).to.contain("Installation complete").and.not.contain("Created a join key");
      const installed = read(`${first.path}p3`, "etc/cluster-os/cluster-os.yaml");
      expect(installed)
        .to.contain("# Grüße")
        .and.equal(read(`${second.path}p3`, "etc/cluster-os/cluster-os.yaml"));
      const { joinKey = "" } = parseConfigFile(installed);
      expect(joinKey).to.have.length(44);
      expect(logs(stick)).to.contain("Installation complete");
      expect(one.journal + two.journal + logs(stick))
        .not.to.contain(joinKey)
        .and.not.contain("correct-horse");
    });

    it("shows a mistake with its line, also in the log on the stick", async () => {
      const stick = bench.stick(`${SETTINGS}\nexpct: 3\n`);
      const { screen } = await expectStopped([bench.disk(20 * GB)]);
      expect(screen).to.match(/line 3: .*expct/);
      expect(logs(stick))
        .to.match(/line 3: .*expct/)
        .and.not.contain(KEY);
    });

    it("names a settings file that an editor renamed", async () => {
      const stick = bench.stick(undefined);
      bench.within(`${stick.path}p1`, (directory) =>
        fs.writeFileSync(join(directory, "cluster-os.yaml.txt"), SETTINGS),
      );
      const { screen } = await expectStopped([bench.disk(20 * GB)]);
      expect(screen).to.contain("Rename cluster-os.yaml.txt to cluster-os.yaml");
    });

    it("stops on a read-only stick without a key", async () => {
      const stick = bench.stick("expect: 3\n");
      sh("blockdev", ["--setro", `${stick.path}p1`]);
      const { screen } = await expectStopped([bench.disk(20 * GB)]);
      expect(screen).to.contain("has no join key, and a new one cannot be saved");
    });

    it("installs from a read-only stick with a key", async () => {
      const stick = bench.stick(SETTINGS);
      sh("blockdev", ["--setro", `${stick.path}p1`]);
      bench.disk(20 * GB);
      expect((await bench.run()).screen).to.contain("Installation complete");
    });

    it("keeps the settings file whole on a full stick", async () => {
      const text = `# ${"comment ".repeat(4000)}\nexpect: 3\n`;
      const stick = bench.stick(text);
      bench.within(`${stick.path}p1`, (directory) => {
        const fill = (): void => {
          for (;;) fs.appendFileSync(join(directory, "filler"), Buffer.alloc(16_384, 1));
        };
        expect(fill).to.throw("ENOSPC");
      });
      const { screen } = await expectStopped([bench.disk(20 * GB)]);
      expect(screen).to.contain("a new one cannot be saved");
      expect(read(`${stick.path}p1`, "cluster-os.yaml")).to.equal(text);
    });

    it("ignores settings on another device", async () => {
      const stick = bench.stick(SETTINGS);
      sh("e2label", [`${stick.path}p1`, "RENAMED"]);
      const other = bench.dataDisk(20 * GB);
      sh("e2label", [`${other.path}p1`, "CLUSTER-OS"]);
      const { screen } = await expectStopped([other, bench.disk(20 * GB)]);
      expect(screen).to.contain("the stick has no settings partition");
    });
  });

  describe("from the ISO", () => {
    it("installs with the settings in its root", async () => {
      bench.iso(SETTINGS);
      const disk = bench.disk(20 * GB);
      await bench.run();
      expect(read(`${disk.path}p3`, "etc/cluster-os/cluster-os.yaml")).to.equal(SETTINGS);
    });

    it("stops without a key", async () => {
      bench.iso("expect: 3\n");
      expect((await expectStopped([bench.disk(20 * GB)])).screen).to.contain("the ISO is read-only");
    });

    it("prefers a settings volume, and never installs on its disk", async () => {
      bench.iso(SETTINGS);
      const volume = `${bench.dataDisk(500 * GB).path}p1`;
      sh("e2label", [volume, "CLUSTER-OS"]);
      bench.within(volume, (directory) =>
        fs.writeFileSync(join(directory, "cluster-os.yaml"), "install: { erase: always }\n"),
      );
      const disk = bench.dataDisk(20 * GB);
      const { screen } = await bench.run({ answers: [undefined] });
      expect(screen).to.contain("Created a join key").and.contain(`Installing on ${disk.path} `);
      expect(read(`${disk.path}p3`, "etc/cluster-os/cluster-os.yaml")).to.equal(
        read(volume, "cluster-os.yaml"),
      );
    });
  });

  describe("a damaged payload", () => {
    const cases: [string, (live: string) => void, string][] = [
      ["truncated", (live) => fs.truncateSync(join(live, "filesystem.squashfs"), 5000), "it has 5000 bytes"],
      [
        "changed",
        (live) => writeAt({ path: join(live, "filesystem.squashfs") }, 5000, randomBytes(16)),
        "its checksum is wrong",
      ],
      [
        "without its manifest",
        (live) => fs.rmSync(join(live, "filesystem.json")),
        "filesystem.json is missing",
      ],
    ];
    for (const [name, damage, message] of cases) {
      it(`${name}: no disk is touched, even with consent`, async () => {
        bench.stick(SETTINGS);
        damage(join(bench.medium, "live"));
        const { screen } = await expectStopped([bench.dataDisk(20 * GB)], { answers: ["ERASE"] });
        expect(screen).to.contain("system image on the stick is damaged").and.contain(message);
      });
    }
  });

  describe("without a usable disk", () => {
    it("never takes the stick, even if it is named and may be erased", async () => {
      bench.stick(`${SETTINGS}install: { erase: always, disk: usb-Stick }\n`);
      const { screen } = await expectStopped([bench.disk(20 * GB)]);
      expect(screen).to.contain("holds the installer");
    });

    it("reports that there is no disk", async () => {
      bench.stick(SETTINGS);
      expect((await expectStopped([])).screen).to.contain("Installation stopped: no disk was found");
    });

    it("reports a disk that is too small, and Enter tries again", async () => {
      bench.stick(SETTINGS);
      const disk = bench.disk(16 * GB);
      expect((await expectStopped([disk])).screen).to.contain(
        "Installation stopped: every disk is too small",
      );
      const replaceDisk = (): string => {
        fs.truncateSync(disk.file, 20 * GB);
        sh("losetup", ["--set-capacity", disk.path]);
        return "";
      };
      const { screen } = await bench.run({ answers: [replaceDisk] });
      expect(screen).to.match(/too small[^]*Installation complete/);
    });

    it("takes no other disk if the named one is missing", async () => {
      bench.stick(`${SETTINGS}install: { disk: ata-Missing }\n`);
      expect((await expectStopped([bench.disk(20 * GB)])).screen).to.contain("has no such disk");
    });
  });

  describe("disks with data", () => {
    it("stay unchanged without the typed word", async () => {
      bench.stick(SETTINGS);
      const disks = [bench.dataDisk(20 * GB), bench.dataDisk(30 * GB)];
      const { screen, prompts } = await expectStopped(disks, { answers: ["", "", "yes", "", "erase"] });
      expect(screen).to.contain("has data");
      expect(prompts.filter((prompt) => prompt.includes("ERASE"))).to.have.length(3);
    });

    it("lose only the disk that was chosen", async () => {
      bench.stick(SETTINGS);
      const [small, large] = [bench.dataDisk(20 * GB), bench.dataDisk(30 * GB)];
      const before = fingerprint(large);
      const { screen } = await bench.run({ answers: ["erase 2"] });
      expect(screen).to.contain(`Installing on ${small.path} `).and.contain("Installation complete");
      expect(fingerprint(large)).to.equal(before);
    });

    it("are erased after a countdown with install.erase: always, unless it is canceled", async () => {
      bench.stick(`${SETTINGS}install: { erase: always, disk: ata-Small }\n`);
      const [small, large] = [bench.dataDisk(20 * GB, "ata-Small"), bench.dataDisk(30 * GB)];
      await expectStopped([small, large], { answers: [""] });
      const { screen } = await bench.run({ answers: [undefined] });
      expect(screen).to.contain(`Installing on ${small.path} `).and.contain("Installation complete");
    });

    it("are not erased if they change during the question", async () => {
      bench.stick(SETTINGS);
      const disk = bench.dataDisk(20 * GB);
      const swap = (): string => (sh("e2label", [`${disk.path}p1`, "thesis"]), "erase");
      const { screen } = await bench.run({ answers: [swap] });
      expect(screen).to.contain("changed after it was chosen").and.not.contain("Installing on ");
    });

    it("are not erased while they are mounted", async () => {
      bench.stick(SETTINGS);
      const disk = bench.dataDisk(20 * GB);
      const directory = fs.mkdtempSync(join(bench.directory, "in-use-"));
      sh("mount", ["-o", "ro", `${disk.path}p1`, directory]);
      const before = fingerprint(disk);
      expect((await bench.run({ answers: ["erase"] })).screen).to.contain(`stopped: ${disk.path} is in use`);
      expect(fingerprint(disk)).to.equal(before);
    });
  });

  describe("a finished installation", () => {
    let disk: Loop;
    beforeEach(async () => {
      bench.stick(`${SETTINGS}install: { erase: always }\n`);
      disk = bench.disk(40 * GB);
      expect((await bench.run()).screen).to.contain("Installation complete");
    });

    it("is kept, and no second one is created on a blank disk", async () => {
      const { screen } = await expectStopped([disk, bench.disk(50 * GB)]);
      expect(screen).to.contain(`already installed on ${disk.path}`);
    });

    it("is replaced only with consent at the keyboard, including its data partition", async () => {
      sh("mkswap", [`${disk.path}p4`]);
      const uuid = tag(`${disk.path}p3`, "UUID");
      const { prompts } = await expectStopped([disk], { task: "reinstall", answers: [""] });
      expect(prompts[0]).to.contain("Type ERASE");
      expect((await bench.run({ task: "reinstall", answers: ["ERASE"] })).screen).to.contain(
        "Installation complete",
      );
      expect(tag(`${disk.path}p3`, "UUID")).not.to.equal(uuid);
      expect(sh("wipefs", ["--no-act", `${disk.path}p4`])).to.equal("");
    });
  });

  describe("an interrupted installation", () => {
    for (const start of ["blank", "data"] as const) {
      it(`on a ${start} disk is redone without a question after a power cut at each step`, async () => {
        bench.stick(SETTINGS);
        const disk = start === "blank" ? bench.disk(40 * GB) : bench.dataDisk(40 * GB);
        // A copy of the backing file holds what has reached the disk, without what is only in the page cache.
        const cuts: { line: string; file: string }[] = [];
        let writing = false;
        const onLine = (line: string): void => {
          if (line.startsWith("Marked the installation")) writing = false;
          if (writing) {
            const file = join(bench.directory, `cut-${cuts.length}`);
            sh("cp", ["--sparse=always", disk.file, file]);
            cuts.push({ line, file });
          }
          if (line.startsWith("Installing on ")) writing = true;
        };
        await bench.run({ onLine, answers: start === "data" ? ["erase"] : [] });
        bench.unplug(disk);
        expect(cuts.length).to.be.at.least(10);

        // From the new partition table on, both starting points give the same disk.
        for (const { line, file } of start === "blank" ? cuts : cuts.slice(0, 3)) {
          const again = bench.disk(0, { copyOf: file });
          const { screen, prompts } = await bench.run();
          expect(screen, line).to.contain("has an unfinished").and.contain("Installation complete");
          expect(prompts, line).to.have.length(1);
          bench.unplug(again);
        }
      });
    }

    it("releases the disk after a failed step, and Enter tries again", async () => {
      bench.stick(SETTINGS);
      bench.disk(20 * GB);
      let attempts = 0;
      const install = async (): Promise<void> => {
        if (++attempts === 1) throw new Error("grub-install failed");
      };
      const register = (): Promise<void> => Promise.reject(new Error("no space for variables"));
      const { screen, next } = await bench.run({ bootLoader: { install, register }, answers: [""] });
      expect(screen).to.match(
        /stopped: grub-install failed[^]*unfinished[^]*Installation complete[^]*Warning/,
      );
      expect(screen).not.to.contain("No disk was changed");
      expect(next).to.equal("reboot");
    });
  });
});
