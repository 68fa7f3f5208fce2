import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { readFileIfExists, waitFor } from "@cluster-os/std/drivers";
import { directoryChanged, fileChanged } from "../src/index.ts";

describe("file triggers", () => {
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), "host-files-"))));
  afterEach(() => rmSync(root, { recursive: true }));

  it("follow a file through missing, removed and recreated directories", async () => {
    const directory = join(root, "a", "b");
    const path = join(directory, "state.json");
    let seen: string | undefined;
    let reading = Promise.resolve();
    using _ = fileChanged(path)(() => {
      reading = reading.then(async () => void (seen = (await readFileIfExists(path))?.toString()));
    });
    const sees = (content: string | undefined) =>
      waitFor(() => seen === content, { what: `${content}`, timeoutMs: 8000, everyMs: 2 });
    for (const generation of [1, 2, 3]) {
      mkdirSync(directory, { recursive: true });
      writeFileSync(path, `created ${generation}`);
      await sees(`created ${generation}`);
      writeFileSync(`${path}.new`, "replaced");
      renameSync(`${path}.new`, path);
      await sees("replaced");
      writeFileSync(path, "written");
      await sees("written");
      rmSync(join(root, "a"), { recursive: true });
      if (generation === 1) await sees(undefined);
    }
    await sees(undefined);
  });

  it("ignore other files, and stop when disposed of", async () => {
    let fired = 0;
    const names = new Set<string>();
    const subscription = fileChanged(join(root, "wanted"))(() => (fired += 1));
    using _ = directoryChanged(root, (name) => !!names.add(name))(() => {});
    const write = (name: string) => {
      writeFileSync(join(root, name), "");
      return waitFor(() => names.has(name), { what: name, timeoutMs: 8000, everyMs: 2 });
    };
    await write("other");
    subscription[Symbol.dispose]();
    await write("wanted");
    expect(fired).to.equal(0);
  });
});
