import { mkdir, mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { raiseHostSettings, restoreHostSettings } from "../src/drivers/host-settings.ts";
import { planRaise, planRestore } from "../src/host-settings.ts";

describe("planRaise", () => {
  const settings = [{ name: "a", least: 100 }, { name: "b" }];
  const cases = [
    { name: "raises a value below the minimum", current: { a: "99", b: "1" }, expected: { a: "100" } },
    { name: "keeps a value at the minimum", current: { a: "100", b: "1" }, expected: {} },
    { name: "never lowers a value", current: { a: "5000" }, expected: {} },
    { name: "skips settings that this kernel lacks", current: {}, expected: {} },
  ];
  for (const { name, current, expected } of cases) {
    it(name, () => expect(planRaise(settings, current)).to.deep.equal(expected));
  }
});

describe("planRestore", () => {
  const cases = [
    {
      name: "restores changed values",
      saved: { a: "1", b: "2" },
      current: { a: "100", b: "2" },
      expected: { a: "1" },
    },
    {
      name: "writes nothing if no value changed",
      saved: { a: "200" },
      current: { a: "200" },
      expected: {},
    },
    { name: "skips settings that no longer exist", saved: { a: "1" }, current: {}, expected: {} },
  ];
  for (const { name, saved, current, expected } of cases) {
    it(name, () => expect(planRestore(saved, current)).to.deep.equal(expected));
  }
});

describe("host settings", () => {
  const INOTIFY = "fs/inotify/max_user_instances";
  const PANIC = "kernel/panic";
  let directory: string;
  let paths: { kernel: string; record: string };
  const read = (name: string): Promise<string> => readFile(join(paths.kernel, name), "utf8");
  const write = async (name: string, value: string): Promise<void> => {
    await mkdir(dirname(join(paths.kernel, name)), { recursive: true });
    await writeFile(join(paths.kernel, name), value);
  };
  const noLabLeft = (): Promise<boolean> => Promise.resolve(false);
  const labLeft = (): Promise<boolean> => Promise.resolve(true);

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "lab-settings-"));
    paths = { kernel: join(directory, "sys"), record: join(directory, "record.json") };
    await write(INOTIFY, "128\n");
    await write(PANIC, "0\n");
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("are raised for machines, and restored along with those that machines changed", async () => {
    await raiseHostSettings(paths);
    expect(await read(INOTIFY)).to.equal("1024");
    await write(PANIC, "10\n");
    await restoreHostSettings(noLabLeft, paths);
    expect([await read(INOTIFY), await read(PANIC)]).to.deep.equal(["128", "0"]);
    expect(await readdir(directory)).to.deep.equal(["sys"]);
  });

  it("stay raised while another lab is up, and are restored by the last one", async () => {
    await raiseHostSettings(paths);
    await raiseHostSettings(paths);
    await restoreHostSettings(labLeft, paths);
    expect(await read(INOTIFY)).to.equal("1024");
    await restoreHostSettings(noLabLeft, paths);
    expect(await read(INOTIFY)).to.equal("128");
  });

  it("are left alone when no lab was up, or the host was restarted since", async () => {
    await restoreHostSettings(noLabLeft, paths);
    await writeFile(paths.record, JSON.stringify({ bootId: "an earlier one", values: { [INOTIFY]: "7" } }));
    await restoreHostSettings(noLabLeft, paths);
    expect(await read(INOTIFY)).to.equal("128\n");
  });
});
