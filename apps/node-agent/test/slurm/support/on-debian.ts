import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { execa } from "execa";

const REPOSITORY = resolve(import.meta.dirname, "../../../../..");

/**
 * Runs a program of this directory as root on a disposable Debian with SLURM. Returns its JSON output, or undefined if that is
 * unavailable.
 */
export async function runOnDebian(program: string, script = "on-debian.sh"): Promise<unknown> {
  const tree =
    process.env["SLURM_TREE"] ??
    (await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"])).stdout;
  if (process.getuid?.() !== 0 || !existsSync(tree)) {
    console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
    return undefined;
  }
  const directory = await mkdtemp(join(tmpdir(), "on-debian-"));
  try {
    const env = { REPOSITORY, NODE: process.execPath, PROGRAM: join(import.meta.dirname, program) };
    await execa(join(import.meta.dirname, script), [tree, directory], { env, killSignal: "SIGKILL" });
    return JSON.parse(await readFile(join(directory, "seen/printed"), "utf8"));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
