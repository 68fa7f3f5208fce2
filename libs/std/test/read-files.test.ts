import { mkdtempDisposable, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { listDirectory, pathExists, readJsonIfValid, readTextIfExists } from "../src/drivers/files.ts";

describe("reading files that may be missing", () => {
  const readNumber = (path: string) => readJsonIfValid(path, { parse: (value) => BigInt(value as number) });
  const readers = [readTextIfExists, readNumber, pathExists, listDirectory];

  it("ignores a missing file, but no other error", async () => {
    const results = await Promise.all(readers.map((read) => read(join(import.meta.dirname, "missing"))));
    expect(results).to.deep.equal([undefined, undefined, false, []]);
    for (const read of readers)
      expect(await read(join(import.meta.filename, "below")).catch(String)).to.include("ENOTDIR");
  });

  it("returns only JSON that matches the schema", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "read-files-"));
    const path = join(directory.path, "file");
    for (const [text, value] of Object.entries({ "7": 7n, "{}": undefined, "{": undefined })) {
      await writeFile(path, text);
      expect(await readNumber(path)).to.equal(value);
    }
  });

  it("finds a dangling link", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "read-files-"));
    await symlink("missing", join(directory.path, "link"));
    expect(await pathExists(join(directory.path, "link"))).to.equal(true);
  });
});
