import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { makeRoom } from "./disk-space.ts";

/** From the oldest on. Each has 10 MiB, which leaves 20 MiB of the file system free. */
const ENTRIES = {
  kernel: `uml/${"a".repeat(64)}`,
  ofLab: `vm-disk/${"b".repeat(64)}`,
  building: "disk-image-arm64",
  mounted: "plain-debian",
  oldDisk: `vm-disk/${"c".repeat(64)}`,
  images: "disk-image",
  newRoot: `lab-root/${"d".repeat(64)}`,
};

describe("freeing disk space", () => {
  let disk = "";
  const pathOf = (entry: string): string => join(disk, "cache", entry);

  before(async function () {
    if (process.getuid?.() !== 0) this.skip();
    disk = mkdtempSync(join(tmpdir(), "disk-space-"));
    await execa("mount", ["-t", "tmpfs", "-o", "size=90m", "tmpfs", disk]);
    mkdirSync(join(disk, "labs/off"), { recursive: true });
    writeFileSync(
      join(disk, "labs/off/lab.json"),
      JSON.stringify({ make: { image: pathOf(ENTRIES.ofLab) } }),
    );
    for (const [age, entry] of Object.values(ENTRIES).entries()) {
      mkdirSync(pathOf(`${entry}/${entry === ENTRIES.building ? "draft" : "root"}`), { recursive: true });
      writeFileSync(pathOf(`${entry}/data`), Buffer.alloc(10 * 2 ** 20));
      utimesSync(pathOf(entry), age, age);
    }
    await execa("mount", ["-t", "tmpfs", "tmpfs", pathOf(`${ENTRIES.mounted}/root`)]);
  });

  after(async () => {
    if (disk === "") return;
    await execa("umount", ["--recursive", disk]);
    rmSync(disk, { recursive: true });
  });

  it("removes the oldest entries until there is enough, and none that is in use or on another disk", async () => {
    const removedFor = async (mib: number, labs = join(disk, "labs")): Promise<string[]> => {
      await makeRoom(mib / 1024, { cache: pathOf(""), labs });
      return Object.entries(ENTRIES).flatMap(([name, entry]) => (existsSync(pathOf(entry)) ? [] : name));
    };
    expect(await removedFor(Infinity, `${disk}-elsewhere`)).to.deep.equal([]);
    expect(await removedFor(15)).to.deep.equal([]);
    expect(await removedFor(35)).to.deep.equal(["oldDisk", "images"]);
    expect(await removedFor(Infinity)).to.deep.equal(["oldDisk", "images", "newRoot"]);
  });
});
