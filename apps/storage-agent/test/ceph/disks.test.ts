import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { basename } from "node:path";
import { isClaimedDisk, resetDisk, storageDiskUuid } from "@cluster-os/disks";
import { cephLayout } from "@cluster-os/storage";
import { expect } from "chai";
import { AddedDisks } from "../../src/ceph/added-disks.ts";
import { discardMarked } from "../../src/ceph/discard.ts";
import { diskFile, diskLayout, disksDirectory } from "../../src/ceph/disk-store.ts";
import type { CephNode } from "../../src/ceph/node.ts";
import { writeOsdRecord } from "../../src/ceph/osd-store.ts";
import { DiskReport, type DiskFacts } from "../../src/disk-report.ts";
import { failureOf, FSID, KEY, TestNode, UUID } from "./node.ts";

const DISK = { uuid: "00000000-0000-4000-8000-00000000000d", name: "Test disk", bytes: 12 * 2 ** 20 };
const OTHER_FSID = "99999999-2222-4333-8444-555555555555";
const MAP = { fsid: FSID, epoch: 3, created: "2026-01-01T00:00:00.000000+0000" };
const RATIOS = { full_ratio: 0.7, backfillfull_ratio: 0.67, nearfull_ratio: 0.6 };
const ENTRY = { osd: 4, uuid: DISK.uuid, up: 0, in: 1, up_from: 0, state: [] };
const label = (uuid: string): string => `bluestore block device\n${uuid}\n`;

describe("an added disk", () => {
  let test: TestNode;
  let disks: AddedDisks;
  let device: string;
  let loops: string[];

  /** Attaches the disk under a new name, which becomes the only line of /proc/partitions. */
  function plugIn(): void {
    device = execFileSync("losetup", ["--find", "--show", `${test.directory}/disk`], {
      encoding: "utf8",
    }).trim();
    loops.push(device);
    test.mountinfo = `   7   0   ${DISK.bytes / 1024} ${basename(device)}\n`;
  }
  function listInCeph(epoch: number, ...osds: object[]): void {
    test.responses = { "osd dump": { ...MAP, ...RATIOS, epoch, pools: [], osds } };
  }
  function register(more = {}): void {
    fs.writeFileSync(diskFile(test.roots, DISK.uuid, "json"), JSON.stringify({ ...DISK, ...more }));
  }
  function joinOtherCluster(): CephNode {
    test.spec.fsid = OTHER_FSID;
    return { ...test.node, layout: cephLayout(test.roots, OTHER_FSID) };
  }
  const report = (): Promise<DiskFacts> =>
    new DiskReport(test.node.host, test.roots, test.node.clock, undefined).read(
      test.spec,
      "Up",
      disks.states(),
    );
  const stateAfter = async (passes: number): Promise<string | undefined> => {
    await test.runPasses(disks, passes);
    return (await report()).disks?.[0]?.state;
  };

  before(function () {
    if (process.getuid?.() !== 0) this.skip();
  });

  beforeEach(async () => {
    test = new TestNode();
    loops = [];
    test.spec.osd = { uuid: UUID, key: KEY, sharePercent: 50 };
    test.onRun = (line) => {
      if (line.includes("--mkfs")) fs.writeFileSync(device, label(DISK.uuid), { flag: "r+", flush: true });
    };
    fs.writeFileSync(`${test.directory}/disk`, Buffer.alloc(DISK.bytes));
    fs.mkdirSync(disksDirectory(test.roots));
    plugIn();
    await resetDisk(device, DISK.bytes, DISK.uuid);
    register();
    listInCeph(3, ENTRY);
    disks = new AddedDisks(test.node);
  });

  afterEach(() => {
    execFileSync("losetup", ["--detach", ...loops]);
    test[Symbol.dispose]();
  });

  it("is created again after a power cut, and found under another name after a reboot", async () => {
    const format = test.onRun;
    test.onRun = (line) => (line.startsWith("chown") ? expect.fail("power cut") : format(line));
    expect(await failureOf(disks.reconcile())).to.equal("power cut");
    test.onRun = format;
    await test.runPasses(new AddedDisks(test.node), 2);
    plugIn();
    await new AddedDisks(test.node).reconcile();
    expect(fs.readlinkSync(`${diskLayout(test.layout, DISK.uuid).data("osd")}/block`)).to.equal(device);
    expect([test.count(/--mkfs/), test.count(/start.*osd@/)]).to.deep.equal([2, 2]);
  });

  it("fails only after ten minutes in which Ceph responds, and recovers if it returns", async () => {
    await disks.reconcile();
    test.mountinfo = "";
    test.responses = undefined;
    expect(await stateAfter(40)).to.equal("Missing");
    listInCeph(4, ENTRY);
    expect([await stateAfter(30), await stateAfter(1)]).to.deep.equal(["Missing", "Failed"]);
    expect((await report()).message).to.include(`remove-disk ${DISK.uuid}`);
    expect(test.count(/systemctl start/)).to.equal(0);
    plugIn();
    await disks.reconcile();
    expect(test.count(/systemctl start/)).to.equal(1);
    test.daemonResponse = { state: "active" };
    expect(await stateAfter(1)).to.equal("Up");
  });

  for (const isDead of [false, true])
    it(`is released only once Ceph has purged it${isDead ? ", also if it is dead" : ""}`, async () => {
      await disks.reconcile();
      register({ remove: true });
      if (isDead) test.mountinfo = "";
      expect(await stateAfter(3)).to.equal("Removing");
      expect(fs.readFileSync(device).includes(label(DISK.uuid))).to.equal(true);
      listInCeph(9);
      expect(await stateAfter(2)).to.equal(undefined);
      expect(await storageDiskUuid(device)).to.equal(isDead ? DISK.uuid : undefined);
    });

  it("is offered again after its node was replaced", async () => {
    await disks.reconcile();
    listInCeph(9);
    expect(await stateAfter(2)).to.equal("New");
  });

  it("is not offered again under a UUID that a recovery gave up, and can be removed", async () => {
    await disks.reconcile();
    test.spec.takeover = { id: 1, isRebuilt: false, lostOsds: [DISK.uuid] };
    listInCeph(9);
    await disks.reconcile();
    expect(await failureOf(disks.reconcile())).to.include(`remove-disk ${DISK.uuid}`);
    expect(await stateAfter(0)).to.equal("Stopped");
    register({ remove: true });
    expect(await stateAfter(1)).to.equal(undefined);
  });

  it("keeps an earlier cluster's data, as the partition does, until that cluster is marked", async () => {
    await disks.reconcile();
    const partition = `${test.directory}/partition`;
    fs.writeFileSync(partition, label(UUID));
    fs.truncateSync(partition, DISK.bytes);
    await writeOsdRecord(test.layout, {
      phase: "Ready",
      uuid: UUID,
      id: 0,
      partition,
      bytes: DISK.bytes,
      map: MAP,
    });
    const merged = joinOtherCluster();
    await discardMarked(merged, true);
    expect(await failureOf(new AddedDisks(merged).reconcile())).to.include("holds earlier Ceph data");
    expect(await storageDiskUuid(partition)).to.equal(UUID);
    fs.writeFileSync(`${test.layout.cluster}/discard`, "");
    await discardMarked(merged, true);
    expect(await isClaimedDisk(device)).to.equal(true);
    expect(await storageDiskUuid(partition)).to.equal(undefined);
    expect(fs.existsSync(test.layout.cluster)).to.equal(false);
  });

  it("keeps the data of a marked cluster that stayed in use", async () => {
    await disks.reconcile();
    const marker = `${test.layout.cluster}/discard`;
    fs.writeFileSync(marker, "");
    test.now = fs.statSync(marker).mtimeMs;
    await discardMarked(test.node, true);
    test.now += 600_000;
    await discardMarked(test.node, false);
    expect(fs.existsSync(marker)).to.equal(true);
    await discardMarked(test.node, true);
    await discardMarked(joinOtherCluster(), true);
    expect(fs.readFileSync(device).includes(label(DISK.uuid))).to.equal(true);
  });
});
