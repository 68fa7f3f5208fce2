import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import type { ImportRun } from "./rows.ts";

/** The local copy is on the same file system as the image, and not on the machine's overlay. */
const COPIES = { directory: "/var/lib/cluster-os/bench-environment", home: "/home/.bench-environment" };

/** No import reads these. They are most of the files, and slow to copy to /home. */
const UNUSED = ["/include", "/man", "/share", "tests/", "typeshed/"];

/** Imports a module from the image at `prefix` and from two copies of it, in turn. */
export async function measureImports(
  machine: Machine,
  prefix: string,
  module: string,
  runs: number,
): Promise<readonly ImportRun[]> {
  try {
    for (const copy of Object.values(COPIES)) {
      console.error(`copying the environment to ${copy}`);
      await machine.run([
        "rsync",
        "-rl",
        "--inplace",
        ...UNUSED.map((one) => `--exclude=${one}`),
        `${prefix}/`,
        copy,
      ]);
      await machine.run(["sync", "--file-system", copy]);
    }
    const stdin = await readFile(join(import.meta.dirname, "import-time.py"));
    const args = [module, String(runs), prefix, COPIES.directory, COPIES.home];
    return JSON.parse(
      await machine.run(["unshare", "--mount", "python3", "-", ...args], { stdin }),
    ) as ImportRun[];
  } finally {
    await machine.run(["rm", "-rf", ...Object.values(COPIES)]);
  }
}
