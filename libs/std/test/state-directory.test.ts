import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { checkStateDirectory } from "../src/drivers/state-directory.ts";

describe("the format of a state directory", () => {
  let directory: string;
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "state-"))));
  afterEach(() => rm(directory, { recursive: true }));

  for (const [content, expected] of [
    [undefined, "usable"],
    ["1\n", "usable"],
    ["2\n", "written by a newer release"],
    ["", "is damaged"],
  ] as const) {
    it(`${JSON.stringify(content)}: ${expected}`, async () => {
      if (content !== undefined) await writeFile(join(directory, "format"), content);
      expect(await checkStateDirectory(directory).then(() => "usable", String)).to.contain(expected);
    });
  }
});
