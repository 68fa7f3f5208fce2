import { lstat, mkdir, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { HostFilePath, type HostFile } from "@cluster-os/api";
import { ignoreMissing, pathExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { runIn } from "../dpkg.ts";
import { DIRECTORY, type Journal } from "./journal.ts";

const originalOf = (path: string): string => `${DIRECTORY}/originals${path}`;

/** Writes these files, and restores the originals of all others. The last file with a path wins. */
export async function applyFiles(journal: Journal, listed: readonly HostFile[]): Promise<void> {
  const { root } = journal;
  const files = new Map(listed.map((file) => [file.path, file]));
  for (const path of files.keys()) await requireWritable(root, path);
  for (const path of (await journal.read()).files.filter((one) => !files.has(one))) {
    // dpkg leaves a package's version beside a configuration file that was there first.
    if (!(await copy(root, originalOf(path), path)) && !(await copy(root, `${path}.dpkg-dist`, path)))
      await rm(join(root, path), { force: true });
    await journal.record({ files: (await journal.read()).files.filter((one) => one !== path) });
  }
  for (const { path, content, mode = "644" } of files.values()) {
    const { files: saved } = await journal.read();
    // A script or a package may have given the file to a service, and does not run again.
    const owner = saved.includes(path) && (await lstat(join(root, path)).catch(ignoreMissing));
    if (!saved.includes(path)) {
      await rm(join(root, originalOf(path)), { recursive: true, force: true });
      await copy(root, path, originalOf(path));
      await journal.record({ files: [...saved, path] });
    }
    const options = { mode: parseInt(mode, 8), writer: "cluster-os", ...(owner && { owner }) };
    await writeFileAtomic(join(root, path), content, options);
  }
}

/** Returns false if `from` does not exist. */
async function copy(root: string, from: string, to: string): Promise<boolean> {
  if (!(await pathExists(join(root, from)))) return false;
  await mkdir(dirname(join(root, to)), { recursive: true });
  await runIn(root, ["cp", "--archive", "--no-target-directory", "--remove-destination", from, to]);
  await runIn(root, ["sync", "--file-system", dirname(to)]);
  return true;
}

/** The API server checks only the path's text. */
async function requireWritable(root: string, path: string): Promise<void> {
  const reject = (why: string): Error => new Error(`cannot write ${path}, because ${why}; use another path`);
  const real = join(await runIn(root, ["realpath", "--canonicalize-missing", dirname(path)]), basename(path));
  if (!HostFilePath.safeParse(real).success) throw reject(`a link leads to ${real}, which is not allowed`);
  const owners = await runIn(root, ["dpkg-query", "--search", real]).catch(() => "");
  if (/(^|, )cluster-os/m.test(owners)) throw reject("it belongs to a package of Cluster-OS");
  if ((await lstat(join(root, path)).catch(ignoreMissing))?.isDirectory()) throw reject("it is a directory");
}
