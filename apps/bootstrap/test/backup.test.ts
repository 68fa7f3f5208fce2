import { existsSync } from "node:fs";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  BACKUP_RECORD_ENTRY,
  isBackupDue,
  type BackupProblem,
  type BackupRecord,
  type BackupSettings,
} from "@cluster-os/api";
import type { KubeClient } from "@cluster-os/kube";
import { expect } from "chai";
import { diskHandlers, openBackupDisk } from "../src/backup/disk-requests.ts";
import { BackupScheduler } from "../src/backup/scheduler.ts";
import type { ModuleContext } from "../src/module.ts";

const at = (dayAndTime: string): string => `2030-01-0${dayAndTime.replace(" ", "T")}:00.000Z`;
const RECORD: BackupRecord = { target: "disk", since: at("1 12:00"), failures: [], warnings: [] };
const failed = (node: string, reason: BackupProblem["reason"] = "TargetMissing") => ({
  failures: [{ at: at("2 02:00"), node, reason, message: "" }],
});
const running = { id: "x", node: "n-b", renewedAt: at("2 02:00"), step: "" };
const lastSuccess = {
  id: "x",
  at: at("2 02:00"),
  node: "n-b",
  seconds: 1,
  files: 1,
  filesRead: 1,
  bytes: 1,
  bytesAdded: 1,
};
const signal = new AbortController().signal;

describe("a backup", () => {
  for (const [when, schedule, change, early, due] of [
    ["in the night after the setup", "02:00", {}, "2 01:59", "2 02:00"],
    ["in local time", "2:00-05:00", {}, "2 06:59", "2 07:00"],
    ["after a night switched off", "02:00", { lastSuccess }, "3 01:59", "3 09:00"],
    ["when a dead server's lock expires", "02:00", { running }, "2 02:04", "2 02:06"],
    ["soon after another server failed", "02:00", failed("n-b"), "2 02:04", "2 02:06"],
    ["an hour after this server failed", "02:00", failed("n-a"), "2 02:59", "2 03:01"],
    ["in the night after an incomplete one", "02:00", failed("n-a", "Incomplete"), "3 01:59", "3 02:00"],
    ["in the night after the target was full", "02:00", failed("n-b", "TargetFull"), "3 01:59", "3 02:00"],
    ["if the last one is dated in the future", "02:00", { lastSuccess }, "2 02:01", "1 13:00"],
  ] as const)
    it(`is due ${when}`, () => {
      const isDue = (time: string): boolean =>
        isBackupDue({ target: "disk", schedule }, { ...RECORD, ...change }, "n-a", Date.parse(at(time)));
      expect([early, due].map(isDue)).to.deep.equal([false, true]);
    });

  it("is started once, and becomes overdue and unknown while the API is down", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "backup-"));
    const metricsPath = join(directory.path, "backup.prom");
    const data = { [BACKUP_RECORD_ENTRY]: JSON.stringify({ ...RECORD, ...failed("n-b") }) };
    let kube = { find: async () => ({ data }) } as unknown as KubeClient | undefined;
    let settings: BackupSettings | undefined = { target: "disk", schedule: "02:00" };
    let time = "2 09:00";
    const starts: string[] = [];
    const now = (): number => Date.parse(at(time));
    const scheduler = new BackupScheduler({
      node: "n-a",
      settings: () => settings,
      kube: () => kube,
      start: async () => void starts.push(time),
      metricsPath,
      clock: { now, wallTime: now },
    });
    for (time of ["2 09:01", "2 09:05", "2 09:06"]) await scheduler.round(signal);
    expect(starts).to.deep.equal(["2 09:05"]);
    expect(scheduler.describe()).to.include("none yet; the backup target is missing");

    [kube, time] = [undefined, "4 00:00"];
    await scheduler.round(signal);
    expect(await readFile(metricsPath, "utf8"))
      .to.include("backup_overdue 1")
      .and.include('{reason="TargetMissing"} 1');
    expect(scheduler.describe()).to.include("unknown since");

    settings = undefined;
    await scheduler.round(signal);
    expect(existsSync(metricsPath)).to.equal(false);
    expect(scheduler.describe()).to.include("backup setup");

    settings = { target: "disk", schedule: "02:00" };
    for (time of ["5 00:00", "7 00:01"]) await scheduler.round(signal);
    expect(await readFile(metricsPath, "utf8"), "without any record").to.include("backup_overdue 1");
    expect(scheduler.describe()).to.match(/^unknown;/);
  });

  for (const [what, change, expected] of [
    ["this server's own restore", { node: "n-a", renewedAt: at("2 09:05") }, ["restore"]],
    ["the restore of a server that is gone", {}, ["restore"]],
    ["no restore that runs elsewhere", { renewedAt: at("2 09:05") }, []],
    ["no restore that has ended", { result: {} }, []],
  ] as const)
    it(`scheduler continues ${what}`, async () => {
      await using directory = await mkdtempDisposable(join(tmpdir(), "backup-"));
      const progress = { runs: 1, failures: 0, steps: [], stepCount: 0 };
      const restore = { ...running, ...progress, request: { backup: "x" }, ...change };
      const data = { [BACKUP_RECORD_ENTRY]: JSON.stringify({ ...RECORD, lastSuccess, restore }) };
      let time = "2 09:00";
      const starts: string[] = [];
      const now = (): number => Date.parse(at(time));
      const scheduler = new BackupScheduler({
        node: "n-a",
        settings: () => ({ target: "disk", schedule: "02:00" }),
        kube: () => ({ find: async () => ({ data }) }) as unknown as KubeClient,
        start: async (_, instance) => void starts.push(instance),
        metricsPath: join(directory.path, "backup.prom"),
        clock: { now, wallTime: now },
      });
      time = "2 09:06";
      await scheduler.round(signal);
      expect(starts).to.deep.equal(expected);
    });
});

describe("the backup disk", () => {
  for (const [disks, expected] of [
    [["", "down", "a"], "n-2"],
    [["a", "a"], "n-0"],
    [["", "down"], "no reachable node"],
    [["a", "b"], "disconnect all but one"],
    [["a,b"], "disconnect all but one"],
  ] as const)
    it(`among ${JSON.stringify(disks)}: ${expected}`, async () => {
      const peers = disks.map((uuids, index) => ({
        name: `n-${index}`,
        address: "",
        request: async () => (uuids === "down" ? expect.fail() : uuids),
      }));
      expect(await openBackupDisk(peers).then(({ node }) => node, String)).to.include(expected);
    });

  it("reports how full it is, and is also served by a release that cannot", async () => {
    const usedBy = async (measure: () => string): Promise<number | undefined> => {
      const request = async (topic: string): Promise<string> =>
        topic.startsWith("measure") ? measure() : "a";
      return (await openBackupDisk([{ name: "n-0", address: "", request }])).usedPercent;
    };
    expect([await usedBy(() => "91"), await usedBy(() => expect.fail())]).to.deep.equal([91, undefined]);
  });

  it("is closed to workers", async () => {
    const context = { self: "worker", view: { isServer: () => false } } as unknown as ModuleContext;
    for (const handler of Object.values(diskHandlers(context)))
      expect(await handler(context.self, new Uint8Array(), signal).catch(String)).to.include("only a server");
  });
});
