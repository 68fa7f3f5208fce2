import { takeBackupSnapshot, type SnapshotProgram } from "@cluster-os/backup";
import { expect } from "chai";
import type { Context } from "../src/cluster/context.ts";
import { runSnapshot } from "../src/commands/backup/snapshot.ts";

const DAILY = "daily-2026-01-01T000000Z";

describe("backup snapshot", () => {
  let existing: string[];
  beforeEach(() => void (existing = [DAILY]));
  const program: SnapshotProgram = async (action, ...names) =>
    (existing =
      action === "remove" ? existing.filter((name) => !names.includes(name)) : [...existing, ...names]);
  const run = async (flags: { list?: true; remove?: string } = {}): Promise<string> => {
    let output = "";
    const context = {
      clock: { wallTime: () => Date.parse("2026-03-04T14:30:00Z") },
    };
    const print = (_: unknown, text: string) => (output += text);
    return runSnapshot({ flags, print }, context as unknown as Context, program).then(() => output, String);
  };

  it("prints where the files are, takes a new one each time, and keeps twenty", async () => {
    expect(await run()).to.include(".snap/_manual-2026-03-04T143000Z_1");
    for (let count = 1; count < 20; count++) await run();
    expect(await run()).to.include("Removed manual-2026-03-04T143000Z");
    expect([...new Set(existing)])
      .to.have.length(21)
      .and.include(DAILY);
  });

  it("gives a backup its own snapshot, and notices when that is gone", async () => {
    const taken = await takeBackupSnapshot(program);
    expect([taken.directory, await taken.exists()]).to.deep.equal([`.snap/${existing[1]}`, true]);
    await taken[Symbol.asyncDispose]();
    expect(await taken.exists()).to.equal(false);
  });

  it("gives an unfinished backup its snapshot again, or a new one if that is gone", async () => {
    const kept = "backup-2020-01-01T000000Z";
    const run = async (action: string): Promise<string[]> => (action === "list" ? [kept] : []);
    expect(await takeBackupSnapshot(run, kept)).to.include({ name: kept });
    expect((await takeBackupSnapshot(run, "gone")).name)
      .to.match(/^backup-/)
      .and.not.equal(kept);
  });

  it("gives a backup the live files, with a warning, only if storage is full", async () => {
    const failing = (reason: string) =>
      takeBackupSnapshot(async (action) => (action === "create" ? Promise.reject(new Error(reason)) : []));
    const live = await failing("cannot create snapshots: shared storage is full; delete files or add a disk");
    expect(live.directory).to.equal(".");
    expect(live.warnings.join()).to.include("too full");
    expect(await failing("Ceph does not respond").catch(String)).to.include("does not respond");
  });

  it("removes only an existing snapshot, also by its name in .snap", async () => {
    for (const name of ["", "../home", "daily"])
      expect(await run({ remove: name })).to.include("there is no snapshot");
    expect(await run({ list: true, remove: DAILY })).to.include("either");
    expect(await run({ list: true })).to.include(DAILY);
    await run({ remove: `_${DAILY}_1` });
    expect(await run({ list: true })).to.include("no snapshots");
  });
});
