/** Restores one file or directory. */
import { basename, dirname, join, resolve } from "node:path";
import { STORAGE_MOUNT_POINT, VOLUMES_DIRECTORY, type RestoreRequest } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";
import {
  headingOf,
  namedBackup,
  newestBackup,
  requestedBackup,
  type Backup,
  type Choice,
} from "../../restore/choose.ts";
import {
  download,
  measure,
  moveIntoPlace,
  readState,
  requireSpace,
  sizeText,
  type Selection,
} from "./download.ts";
import { runTool, type Omissions, type Session } from "./session.ts";
import { reserveUids } from "./uid-ledger.ts";
import { Workspace } from "./workspace.ts";

/** Converts a path as users see it to one below the root of the shared file system. */
export function sharedPathOf(path: string): string {
  const absolute = resolve(path);
  const isBelowRoot = absolute.startsWith(`${STORAGE_MOUNT_POINT}/`);
  const relative = absolute.slice(isBelowRoot ? STORAGE_MOUNT_POINT.length + 1 : 1);
  const [top = ""] = relative.split("/");
  if (path !== "" && ["home", "shared", ...(isBelowRoot ? ["volumes"] : [])].includes(top)) return relative;
  throw new UsageError(`${JSON.stringify(path)} is not in /home, /shared or ${VOLUMES_DIRECTORY}`);
}

export async function restorePath(
  session: Session,
  choice: Choice,
  path: string,
  to: string = path,
): Promise<void> {
  const request = await planPathRestore(session, choice, path, to);
  if (session.handOver) return session.handOver(request);
  const { damaged } = await runPathRestore(session, choice.backups, request);
  if (damaged.length > 0) throw new Error(["everything else was restored:", ...damaged].join("\n  "));
}

function select(backup: Backup, source: string): Selection {
  return { backup, directory: dirname(source), entries: [basename(source)] };
}

async function planPathRestore(
  session: Session,
  choice: Choice,
  path: string,
  to: string,
): Promise<RestoreRequest> {
  const [source, target] = [sharedPathOf(path), sharedPathOf(to)];
  if (source !== target && !target.includes("/"))
    throw new UsageError(
      `--to is the new name, for example ${join(to, basename(source))}, not the directory that holds it`,
    );
  await using workspace = await Workspace.open(session.root, `${source}\0${target}`);
  const { unfinished } = workspace;
  const backup = namedBackup(choice, unfinished) ?? newestBackup(choice);
  const size = await measure(session, select(backup, source));
  if (size.files === 0)
    throw new Error(
      `backup ${backup.id.slice(0, 8)} does not hold ${path}; choose one of cluster-os backup list with --from`,
    );
  if (backup.id !== unfinished && choice.ignoreSpace !== true) await requireSpace(session, size);
  const check = ["check", session.root, target];
  const exists =
    (await runTool(`restore ${to}`, join(session.libexec, "storage-restore"), check)) === "exists";
  const plan = [
    headingOf(backup, unfinished),
    `  ${path}${to === path ? "" : ` as ${to}`}: ${sizeText(size)}`,
  ];
  if (exists)
    plan.push(`${to} exists. The backup's files replace those of the same name. Use --to to keep both.`);
  await session.approve(plan, exists);
  return { backup: backup.id, path: source, to: target, mayReplace: exists };
}

export async function runPathRestore(
  session: Session,
  backups: readonly Backup[],
  request: RestoreRequest,
): Promise<Omissions> {
  const { path: source = "", to: target = "", mayReplace = false } = request;
  await using workspace = await Workspace.open(session.root, `${source}\0${target}`);
  const backup = requestedBackup(backups, request.backup);
  const saved = backup.isOwn ? undefined : await readState(session, backup, backups);
  const uids = saved
    ? await session.call("reserve the UIDs", (client) => reserveUids(client, saved.state))
    : [];
  await workspace.start(backup.id);
  const damaged = await download(session, workspace, select(backup, source), { uids, backups });
  await workspace.once("place", () =>
    moveIntoPlace(session, join(workspace.files, basename(source)), target, mayReplace),
  );
  await workspace.remove();
  if (damaged.length === 0)
    session.progress.step(
      `restored ${join(target.startsWith("volumes") ? STORAGE_MOUNT_POINT : "/", target)}`,
    );
  return { damaged, problems: [] };
}
