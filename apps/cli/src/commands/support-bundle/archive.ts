import { mkdir, mkdtemp, open, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeError, CommandError } from "@cluster-os/std";
import { execa } from "execa";
import type { Report } from "./collect.ts";

const ROOT = "cluster-os-support";

export type AddReport = (directory: string, report: Report) => Promise<void>;

/** Creates a .tar.gz that only its owner can read. It rejects an unusable path before `fill` runs. */
export async function writeArchive(path: string, fill: (add: AddReport) => Promise<void>): Promise<void> {
  await using file = await open(path, "wx", 0o600).catch((cause: unknown) => {
    throw new CommandError(`cannot create ${path}: ${describeError(cause)}`, { hint: "another FILE" });
  });
  const staging = await mkdtemp(join(tmpdir(), `${ROOT}-`));
  try {
    await fill(async (directory, report) => {
      await mkdir(join(staging, ROOT, directory), { recursive: true });
      for (const [name, text] of Object.entries(report))
        await writeFile(join(staging, ROOT, directory, name), text);
    });
    const tar = execa("tar", ["-cz", "-C", staging, ROOT], { buffer: { stdout: false } });
    await Promise.all([writeFile(file, tar.stdout), tar]);
  } catch (error) {
    await rm(path);
    throw error;
  } finally {
    await rm(staging, { recursive: true });
  }
}
