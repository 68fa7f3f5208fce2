/** Snapshots of the shared file system that are not on the schedule: an administrator's, and a backup's. */
import {
  fileSnapshotName,
  parseFileSnapshots,
  STORAGE_SNAPSHOT_PROGRAM,
  type FileSnapshotKind,
} from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { execa } from "execa";

/** Outlasts a failover of the metadata server, also on a very slow node. */
const TIMEOUT_MS = 300_000;

/** Runs storage-snapshot, and returns its lines. */
export type SnapshotProgram = (action: "list" | "create" | "remove", ...names: string[]) => Promise<string[]>;

export const installedSnapshotProgram: SnapshotProgram = async (action, ...names) => {
  const result = await execa(STORAGE_SNAPSHOT_PROGRAM, [action, ...names], {
    reject: false,
    timeout: TIMEOUT_MS,
  });
  if (result.code === "ENOENT")
    throw new CommandError("this node has no shared storage", {
      hint: "install the package cluster-os-storage",
    });
  if (result.timedOut)
    throw new CommandError(`cannot ${action} snapshots: shared storage does not respond`, {
      hint: "cluster-os status",
    });
  if (result.failed)
    throw new CommandError(result.stderr || `cannot ${action} snapshots: the program was killed`);
  return result.stdout.split("\n");
};

/** Takes a snapshot, and then removes the oldest of its kind beyond `count`. */
export async function takeSnapshot(
  run: SnapshotProgram,
  kind: FileSnapshotKind,
  count: number,
  wallTime: number,
): Promise<{ name: string; removed: string[] }> {
  const earlier = parseFileSnapshots(await run("list"))
    .filter((one) => one.kind === kind)
    .map(({ name }) => name);
  let name = fileSnapshotName(kind, wallTime);
  for (let second = 1; earlier.includes(name); second++)
    name = fileSnapshotName(kind, wallTime + 1000 * second);
  await run("create", name);
  const removed = earlier.slice(0, Math.max(0, earlier.length + 1 - count));
  if (removed.length > 0) await run("remove", ...removed);
  return { name, removed };
}

export interface BackupSnapshot extends AsyncDisposable {
  /** Relative to the root of the file system. */
  readonly directory: string;
  /** Undefined for the live files. */
  readonly name?: string;
  readonly warnings: readonly string[];
  readonly exists: () => Promise<boolean>;
}

const LIVE_FILES: BackupSnapshot = {
  directory: ".",
  warnings: [
    "shared storage was too full for a snapshot, so files that were in use may be inconsistent or missing; free space, then run cluster-os backup now",
  ],
  exists: () => Promise.resolve(true),
  [Symbol.asyncDispose]: () => Promise.resolve(),
};

/**
 * Returns the live files if the file system is too full for a snapshot.
 * The caller must hold the backup lock, because this removes the snapshots of earlier backups, unless `unfinished` names one.
 */
export async function takeBackupSnapshot(
  run: SnapshotProgram = installedSnapshotProgram,
  unfinished?: string,
): Promise<BackupSnapshot> {
  try {
    const isKept = unfinished !== undefined && (await run("list")).includes(unfinished);
    const name = isKept ? unfinished : (await takeSnapshot(run, "backup", 1, Date.now())).name;
    return {
      name,
      directory: `.snap/${name}`,
      warnings: [],
      exists: async () => (await run("list")).includes(name),
      // A leftover does not fail the backup: the next one removes it.
      [Symbol.asyncDispose]: async () => void (await run("remove", name).catch(() => undefined)),
    };
  } catch (error) {
    if (String(error).includes("shared storage is full")) return LIVE_FILES;
    throw error;
  }
}
