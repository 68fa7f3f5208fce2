import { mkdir, mkdtemp, stat } from "node:fs/promises";
import { join } from "node:path";
import type { ExecOptions, ExecResult } from "./enter.ts";
import { readJournalOf } from "./journal.ts";
import { pathExists } from "./layers.ts";
import { acquireLock } from "./lock.ts";
import { removeDirectory, type MachinePaths } from "./store.ts";
import { runTool, type Tools } from "./tools.ts";
import { rename } from "node:fs/promises";

/**
 * Reads the systemd journal from a VM's disk without mounting the untrusted disk on the host. The file system's journal is
 * replayed on a copy, and the files are extracted from that. The result is cached until the disk changes.
 */
export async function readJournalOfDisk(
  tools: Tools,
  paths: MachinePaths,
  args: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  return readJournalOf(await extractJournal(tools, paths), args, options);
}

async function extractJournal(tools: Tools, { directory, journal: image }: MachinePaths): Promise<string> {
  await using _lock = await acquireLock(`journal ${directory}`, {
    what: "the journal of the machine's disk",
    timeoutMs: 120_000,
  });
  const extracted = join(directory, "journal");
  if (!(await pathExists(image))) return extracted;
  if ((await modifiedMs(extracted)) > (await modifiedMs(image))) return extracted;
  const draft = await mkdtemp(join(directory, "journal-draft."));
  try {
    const disk = join(draft, "disk.raw");
    await runTool(tools, ["cp", "--sparse=always", image, disk]);
    // Replay the ext4 journal. e2fsck's exit codes below 4 mean that the file system is clean or was repaired.
    await runTool(tools, ["sh", "-c", 'e2fsck -E journal_only -p "$1" || [ $? -lt 4 ]', "sh", disk]);
    await mkdir(join(draft, "journal"));
    await runTool(tools, ["debugfs", "-R", `rdump / ${draft}/journal`, disk]);
    await removeDirectory(extracted);
    await rename(join(draft, "journal"), extracted);
  } finally {
    await removeDirectory(draft);
  }
  return extracted;
}

async function modifiedMs(path: string): Promise<number> {
  // Use ctime, because an extracted directory keeps the mtime that it had on the VM's disk.
  return (await stat(path).catch(() => undefined))?.ctimeMs ?? 0;
}
