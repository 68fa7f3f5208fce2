import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { TimeZone } from "../src/time/zone.ts";

describe("the node's time zone", () => {
  let root: string;
  let zone: TimeZone;
  let changes: number;
  const read = (path: string): Promise<string> => readFile(join(root, path), "utf8");

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "time-zone-"));
    const files = {
      "Etc/UTC": "utc",
      "America/New_York": "est",
      "tzdata.zi": "L America/New_York US/Eastern\n",
    };
    for (const [name, text] of Object.entries(files)) {
      const path = join(root, "usr/share/zoneinfo", name);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, text);
    }
    await mkdir(join(root, "etc"));
    await symlink("/usr/share/zoneinfo/Etc/UTC", join(root, "etc/localtime"));
    changes = 0;
    zone = new TimeZone(root, async () => void changes++);
  });

  afterEach(() => rm(root, { recursive: true }));

  for (const name of ["America/New_York", "US/Eastern"]) {
    it(`becomes ${name} once, and stays when the setting is removed`, async () => {
      await writeFile(join(root, "etc/timezone"), "Etc/UTC\n");
      for (const setting of [name, name, undefined]) await zone.apply(setting);
      expect([await zone.read(), zone.problems, changes]).to.deep.equal(["America/New_York", [], 1]);
      expect([await read("etc/localtime"), await read("etc/timezone")]).to.deep.equal([
        "est",
        "America/New_York\n",
      ]);
    });
  }

  it("stays if the node lacks the zone, which is a problem until the setting changes", async () => {
    await zone.apply("America/Coyhaique");
    expect([await zone.read(), changes]).to.deep.equal(["Etc/UTC", 0]);
    expect(zone.problems[0]?.message).to.include("America/Coyhaique: the package tzdata lacks it");
    await zone.apply(undefined);
    expect(zone.problems).to.deep.equal([]);
  });

  it("has no name if /etc/localtime is a copy, and replaces that", async () => {
    await rm(join(root, "etc/localtime"));
    await writeFile(join(root, "etc/localtime"), "copy");
    expect(await zone.read()).to.equal(undefined);
    await zone.apply("Etc/UTC");
    expect([await zone.read(), await read("etc/localtime")]).to.deep.equal(["Etc/UTC", "utc"]);
  });
});
