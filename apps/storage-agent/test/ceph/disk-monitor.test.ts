import { mkdirSync, readFileSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { DiskMonitor } from "../../src/ceph/disk-monitor.ts";
import { deviceOf, readDeviceStat } from "../../src/drivers/block-device.ts";
import { TestNode } from "./node.ts";

describe("the disk monitor, with a loop device", function () {
  this.timeout(60_000);
  let test: TestNode;
  let device: string | undefined;

  before(async function () {
    test = new TestNode();
    await execa("truncate", ["--size=16M", `${test.directory}/image`]);
    const attach = await execa("losetup", ["--find", "--show", `${test.directory}/image`], { reject: false });
    if (attach.failed) {
      console.log("      skipped: needs root and loop devices");
      this.skip();
    }
    device = attach.stdout;
    mkdirSync(`${test.directory}/osd`);
    symlinkSync(device, `${test.directory}/osd/block`);
  });
  after(async () => {
    if (device !== undefined) await execa("losetup", ["--detach", device]);
    test[Symbol.dispose]();
  });

  it("finds the kernel's counters of an OSD's disk", async () => {
    const found = (await deviceOf(`${test.directory}/osd/block`))!;
    expect(basename(found)).to.equal(basename(device!));
    expect(readFileSync(`${found}/size`, "utf8")).to.equal("32768\n");
    expect((await readDeviceStat(found))?.trim().split(/\s+/)).to.have.length.of.at.least(15);
    expect(await deviceOf(`${test.directory}/absent`)).to.equal(undefined);
  });

  it("names the disk of an OSD that keeps restarting, until the disk is removed", async () => {
    const monitor = new DiskMonitor(test.node);
    const osd = { directory: `${test.directory}/osd`, socket: `${test.directory}/socket`, isUp: true };
    writeFileSync(osd.socket, "");
    for (const startedAt of [1, 2, 3, 4]) {
      expect(monitor.problems()).to.equal(undefined);
      utimesSync(osd.socket, startedAt, startedAt);
      await monitor.reconcile([osd]);
    }
    expect(monitor.problems()).to.deep.equal([{ disk: `${device} (16.7 MB)`, reason: "Flapping" }]);
    await monitor.reconcile([]);
    expect(monitor.problems()).to.equal(undefined);
  });
});
