import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { findTree } from "./tree.ts";

type Directories = Readonly<Record<string, Readonly<Record<string, string | Uint8Array>>>>;

/** Runs a sandbox script with these inputs before the suite's tests. Returns a function that reads one of its results. */
export function runBefore(script: string, inputs: Directories): (name: string) => Promise<string> {
  let directory: string;
  before(async function () {
    this.timeout(500_000);
    directory = await mkdtemp(join(tmpdir(), "slurm-queue-"));
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    for (const [name, files] of Object.entries(inputs)) {
      await mkdir(join(directory, name));
      for (const [file, content] of Object.entries(files))
        await writeFile(join(directory, name, file), content);
    }
    await execa(join(import.meta.dirname, script), [found.tree, directory], {
      timeout: 490_000,
      killSignal: "SIGKILL",
    });
  });
  after(() => rm(directory, { recursive: true, force: true }));
  return async (name) => (await readFile(join(directory, "seen", name), "utf8")).trim();
}
