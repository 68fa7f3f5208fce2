/** Reads from a backup with restic. */
import { mkdir, readdir, rename, rm, statfs, utimes } from "node:fs/promises";
import { join } from "node:path";
import { imageSizeText } from "@cluster-os/api";
import { parseJson, quantity } from "@cluster-os/std";
import { z } from "zod";
import { BLOBS_DIRECTORY, parseState, STATE_FILE, type ClusterState } from "../../state/format.ts";
import type { Backup } from "../../restore/choose.ts";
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
type Report = z.output<typeof Report>;

/** Entries of one directory in a backup. Both paths are relative, the first to the root of the shared file system. */
export interface Selection {
  readonly backup: Backup;
  readonly directory: string;
  readonly entries: readonly string[];
}

export interface Size {
  readonly files: number;
  readonly bytes: number;
}

export function sizeText({ files, bytes }: Size): string {
  return `${quantity(files, "file or directory", "files and directories")}, ${imageSizeText(bytes)}`;
}

/** The state holds Secrets, so it stays in memory. */
export async function readState({ restic, layout }: Session, { id }: Backup): Promise<ClusterState> {
  const lines: string[] = [];
  await restic(["dump", id, join(layout.state, STATE_FILE)], (line) => void lines.push(line));
  return parseState(lines.join("\n"));
}

export async function measure(session: Session, selection: Selection): Promise<Size> {
  let size: Size = { files: 0, bytes: 0 };
  // A dry run creates nothing, but looks up each file in the target. This one is local and does not exist.
  const args = [...argumentsOf(session, selection), "--dry-run", "--target=/run/cluster-os-restore-dry-run"];
  await runRestore(
    session,
    args,
    (report) => (size = { files: report.total_files, bytes: report.total_bytes }),
  ).catch((error: unknown) => {
    if (!/path .*: not (found|a directory)/s.test(String(error))) throw error;
  });
  return size;
}

export async function requireSpace({ root }: Session, { bytes }: Size): Promise<void> {
  const { bavail, bsize } = await statfs(root);
  if (bytes <= bavail * bsize) return;
  throw new Error(
    `the files need ${imageSizeText(bytes)}, but the shared file system has ${imageSizeText(bavail * bsize)} free; ` +
      "add nodes or disks, restore single paths, or use --ignore-space if the files are sparse",
  );
}

/** A repeated download keeps the intact parts of files. It also resets their owners, so no UID is changed twice. */
export function download(
  session: Session,
  workspace: Workspace,
  selection: Selection,
  uids: readonly UidChange[],
): Promise<void> {
  return workspace.once("download", async () => {
    const args = [...argumentsOf(session, selection), "--sparse", `--target=${workspace.files}`];
    await runRestore(session, args, showProgress(session));
    if (uids.length > 0)
      await runTool("change the files' owners", join(session.libexec, "storage-restore"), [
        "renumber",
        workspace.files,
        ...uidArguments(uids),
      ]);
    session.progress.step("downloaded the files");
  });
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

/** Hands the images' blobs to this node's bootstrap, which imports and serves them once the ClusterConfiguration lists them. */
export async function stageImages(session: Session, { id }: Backup): Promise<void> {
  const { imageStaging, layout } = session;
  const draft = join(imageStaging, "restore");
  await mkdir(draft, { recursive: true, mode: 0o700 });
  const args = [`${id}:${join(layout.state, BLOBS_DIRECTORY)}`, "--delete", `--target=${draft}`];
  await runRestore(session, args, showProgress(session));
  await runTool("flush the images", "sync", ["--file-system", draft]);
  for (const name of await readdir(draft)) {
    // bootstrap deletes old files as leftovers.
    await utimes(join(draft, name), new Date(), new Date());
    await rename(join(draft, name), join(imageStaging, name));
  }
  await rm(draft, { recursive: true });
}

function argumentsOf({ layout }: Session, { backup, directory, entries }: Selection): readonly string[] {
  const patterns = entries.map((entry) => `--include=/${entry.replace(/[\\*?[\]]/g, "\\$&")}`);
  return [`${backup.id}:${join(layout.files, directory)}`, ...patterns];
}

async function runRestore(
  { restic }: Session,
  args: readonly string[],
  onReport: (report: Report) => unknown,
): Promise<void> {
  await restic(["restore", "--json", ...args], (line) => {
    const report = parseJson(Report, line);
    if (report) onReport(report);
  });
}

/** Each tenth also gets a permanent line, for output that is not a terminal. */
function showProgress({ progress }: Session): (report: Report) => void {
  let shown = 0;
  return ({ bytes_restored: done, total_bytes: total }) => {
    const text = `downloaded ${imageSizeText(done)} of ${imageSizeText(total)}`;
    const tenths = done < total ? Math.floor((10 * done) / total) : 0;
    if (tenths > shown) progress.step(text);
    shown = Math.max(shown, tenths);
    progress.statusLines(done < total ? [text] : []);
  };
}
