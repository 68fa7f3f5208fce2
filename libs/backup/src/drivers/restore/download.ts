/** Reads from a backup with restic. */
import { existsSync } from "node:fs";
import { mkdir, readdir, rename, rm, statfs, utimes } from "node:fs/promises";
import { join } from "node:path";
import { imageSizeText } from "@cluster-os/api";
import { parseJson, quantity } from "@cluster-os/std";
import { z } from "zod";
import { BLOBS_DIRECTORY, parseState, STATE_FILE, type ClusterState } from "../../state/format.ts";
import { gapsOf, overlaps, sumOf, type Part, type Size } from "../../parts.ts";
import { literalPattern } from "../../patterns.ts";
import { olderBackups, partsOf, type Backup } from "../../restore/choose.ts";
import { describeDamaged } from "../../restore/damage.ts";
import { fetchIntact, restoreReadable } from "./fetch.ts";
import { findWhole } from "./older.ts";
import { hasReason } from "../../errors.ts";
import { runTool, type Session } from "./session.ts";
import type { UidChange } from "../../restore/uids.ts";
import type { Workspace } from "./workspace.ts";

/** restic omits counts that are zero. */
const Count = z.number().default(0);
const Report = z.object({
  message_type: z.enum(["status", "summary"]),
  total_files: Count,
  total_bytes: Count,
  bytes_restored: Count,
});

/** Entries of one directory in a backup. Both paths are relative, the first to the root of the shared file system. */
export interface Selection {
  readonly backup: Backup;
  readonly directory: string;
  readonly entries: readonly string[];
}

export function sizeText({ files, bytes }: Size): string {
  return `${quantity(files, "file or directory", "files and directories")}, ${imageSizeText(bytes)}`;
}

/** The state holds Secrets, so it stays in memory. If it is damaged, that of an older backup is used. */
export async function readState(
  session: Session,
  backup: Backup,
  backups: readonly Backup[],
): Promise<{ readonly state: ClusterState; readonly from: Backup }> {
  const lines: string[] = [];
  try {
    const path = join(session.layout.state, STATE_FILE);
    await session.restic(["dump", "--no-lock", backup.id, path], (line) => void lines.push(line));
    return { state: parseState(lines.join("\n")), from: backup };
  } catch (error) {
    const [older] = olderBackups(backups, backup);
    if (!older || !(hasReason(error, "Damaged") || /path .* not found/.test(String(error)))) throw error;
    return readState(session, older, backups);
  }
}

function pathsOf({ directory, entries }: Selection): string[] {
  return entries.map((entry) => join(directory, entry));
}

function partsFor(selection: Selection): Part[] {
  return partsOf(selection.backup).filter((part) => pathsOf(selection).some((path) => overlaps(part, path)));
}

function includesFor({ layout }: Session, selection: Selection): string[] {
  return pathsOf(selection).map((path) => `--include=${literalPattern(join(layout.files, path))}`);
}

/** What cannot be listed counts as one file. */
export async function measure(session: Session, selection: Selection): Promise<Size> {
  const sizes: Size[] = [];
  for (const part of partsFor(selection)) {
    const isInside = (path: string): boolean =>
      [part.from, part.to].every((end) => end?.startsWith(`${path}/`));
    let size: Size = part;
    const onLine = (line: string): void => {
      const report = parseJson(Report, line);
      if (report) size = { files: report.total_files, bytes: report.total_bytes };
    };
    const args = [part.id, "--dry-run", "--no-lock", ...includesFor(session, selection)];
    // A dry run creates nothing, but looks up each file in the target. This one is local and does not exist.
    const damaged = pathsOf(selection).some(isInside)
      ? []
      : await restoreReadable(session, args, "/run/cluster-os-restore-dry-run", onLine);
    sizes.push(size, { files: damaged.length, bytes: 0 });
  }
  return sumOf(sizes);
}

export async function requireSpace({ root }: Session, { bytes }: Size): Promise<void> {
  const { bavail, bsize } = await statfs(root);
  if (bytes <= bavail * bsize) return;
  throw new Error(
    `the files need ${imageSizeText(bytes)}, but the shared file system has ${imageSizeText(bavail * bsize)} free; ` +
      "add nodes or disks, restore single paths, or use --ignore-space if the files are sparse",
  );
}

/** Gathers the intact files in the workspace, part by part, and returns a line for each damaged one. */
export async function download(
  session: Session,
  workspace: Workspace,
  selection: Selection,
  { uids, backups }: { readonly uids: readonly UidChange[]; readonly backups: readonly Backup[] },
): Promise<string[]> {
  const { layout, progress } = session;
  const tool = (what: string, ...args: string[]): Promise<string> =>
    runTool(what, join(session.libexec, "storage-restore"), args);
  const [draft, links, parts] = [workspace.path("part"), workspace.path("links"), partsFor(selection)];
  await workspace.once("download", async () => {
    // An earlier release downloaded straight into this directory, damaged files included.
    await workspace.once("clear", () => rm(workspace.files, { recursive: true, force: true }));
    await mkdir(links, { recursive: true });
    for (const [index, { id }] of parts.entries()) {
      const name = `part ${index + 1} of ${parts.length}`;
      // A repeated download keeps the intact pieces of files. It also resets their owners, so no UID is changed twice.
      await workspace.once(`fetch ${id}`, async () => {
        const args = [
          id,
          ...includesFor(session, selection),
          ...(layout.links ? [`--include=${layout.links}`] : []),
        ];
        const damaged = await fetchIntact(session, args, draft, showProgress(session, name));
        if (uids.length > 0) await tool("change the files' owners", "renumber", draft, ...uidArguments(uids));
        return damaged.flatMap((path) => within(session, selection, path));
      });
      await workspace.once(`gather ${id}`, async () => {
        const list = join(draft, layout.links ?? "none");
        if (existsSync(list)) await rename(list, join(links, id));
        await tool(
          "gather the files",
          "gather",
          join(draft, layout.files, selection.directory),
          workspace.files,
        );
        await rm(draft, { recursive: true, force: true });
        if (parts.length > 1) progress.step(`downloaded ${name}`);
      });
    }
    if (parts.length > 1)
      await tool("restore the hard links", "link", links, workspace.files, selection.directory);
    progress.step("downloaded the files");
  });
  const gaps = gapsOf(partsOf(selection.backup)).filter((gap) =>
    pathsOf(selection).some((path) => overlaps(gap, path)),
  );
  return [
    ...gaps.map(
      ({ from, to }) =>
        `the backup has lost its part from ${JSON.stringify(`/${from}`)} to ${to ? JSON.stringify(`/${to}`) : "the end"}`,
    ),
    ...(await findWhole(session, workspace, selection.backup, backups)).map(describeDamaged),
  ];
}

/** A damaged directory above the selected paths stands for those. Damage beside them does not count. */
function within({ layout }: Session, selection: Selection, damaged: string): string[] {
  const isIn = (directory: string, path = ""): boolean => `${path}/`.startsWith(join(directory, "/"));
  const paths = pathsOf(selection).map((path) => join(layout.files, path));
  const below = paths.filter((path) => isIn(damaged, path));
  const isWanted = isIn(damaged, layout.links) || paths.some((path) => isIn(path, damaged));
  return below.length === 0 && isWanted ? [damaged] : below;
}

export function uidArguments(uids: readonly UidChange[]): readonly string[] {
  return uids.map(({ from, to }) => `${from}:${to}`);
}

/** Moves a downloaded entry to `target`, which is relative to the root of the shared file system. */
export async function moveIntoPlace(
  { libexec, root, progress }: Session,
  source: string,
  target: string,
  mayReplace: boolean,
): Promise<void> {
  const args = [mayReplace ? "replace" : "add", source, root, target];
  const output = await runTool(`restore ${join(root, target)}`, join(libexec, "storage-restore"), args);
  for (const line of output.split("\n")) if (line !== "") progress.step(line);
}

/** Hands the images' blobs to this node's bootstrap, which imports and serves them once the ClusterConfiguration lists them. Returns the damaged ones. */
export async function stageImages(session: Session, { id }: Backup): Promise<string[]> {
  const { imageStaging, layout } = session;
  const draft = join(imageStaging, "restore");
  await mkdir(draft, { recursive: true, mode: 0o700 });
  const args = [`${id}:${join(layout.state, BLOBS_DIRECTORY)}`, "--delete", "--include=*"];
  const damaged = await fetchIntact(session, args, draft, showProgress(session, "the images"));
  await runTool("flush the images", "sync", ["--file-system", draft]);
  for (const name of await readdir(draft)) {
    // bootstrap deletes old files as leftovers.
    await utimes(join(draft, name), new Date(), new Date());
    await rename(join(draft, name), join(imageStaging, name));
  }
  await rm(draft, { recursive: true });
  return damaged.map((path) => describeDamaged({ path: join(layout.state, BLOBS_DIRECTORY, path) }));
}

function showProgress({ progress }: Session, name: string): (line: string) => void {
  return (line) => {
    const report = parseJson(Report, line);
    if (report)
      progress.statusLines([
        `downloading ${name}: ${imageSizeText(report.bytes_restored)} of ${imageSizeText(report.total_bytes)}`,
      ]);
  };
}
