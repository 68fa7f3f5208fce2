import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { allowMappings } from "../src/drivers/uml-runner.ts";

describe("the host's limit on a process's mappings", () => {
  for (const [before, after] of [
    [65530, 1048576],
    [2147483642, 2147483642],
  ])
    it(`is ${after} for guests if it was ${before}`, async () => {
      await using directory = await mkdtempDisposable(join(tmpdir(), "mappings-"));
      const setting = join(directory.path, "max_map_count");
      await writeFile(setting, `${before}\n`);
      await allowMappings(setting);
      expect(Number(await readFile(setting, "utf8"))).to.equal(after);
    });
});
