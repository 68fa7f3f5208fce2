import { STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { z } from "zod";
import { connect, type Access, type OpenDisk } from "./connect.ts";
import { hasReason } from "../errors.ts";
import { requireRestic, runRestic, type Connection, type ResticOptions } from "./restic.ts";
import { readStored, requireSettings, type Api } from "./store.ts";

/** Where a restic snapshot holds the shared file system and the cluster's state. */
export const BACKUP_LAYOUT = {
  files: STORAGE_MOUNT_POINT,
  state: "/var/lib/cluster-os-backup/state",
} as const;
export const INCOMPLETE_TAG = "incomplete";
const HOST_PREFIX = "cluster-os-";

export interface ListedBackup {
  readonly id: string;
  readonly time: string;
  readonly cluster: string;
  readonly isOwn: boolean;
  readonly isComplete: boolean;
  readonly files: number;
  readonly bytes: number;
}

export interface Repository extends AsyncDisposable {
  /** The host name in this cluster's restic snapshots, whichever server took them. */
  readonly host: string;
  readonly connection: Connection;
  readonly run: (
    args: readonly string[],
    onLine?: (line: string) => void,
    options?: ResticOptions,
  ) => Promise<void>;
  /** The backups of all clusters, oldest first. */
  readonly list: () => Promise<ListedBackup[]>;
}

export interface OpenOptions {
  readonly openDisk?: OpenDisk | undefined;
  readonly signal?: AbortSignal;
}

const Count = z.number().default(0);
const Snapshot = z.object({
  id: z.string(),
  time: z.string(),
  hostname: z.string().default(""),
  tags: z.array(z.string()).default([]),
  summary: z.object({ total_files_processed: Count, total_bytes_processed: Count }).prefault({}),
});

/** Opens the configured repository on this server. */
export async function openRepository(api: Api, options?: OpenOptions): Promise<Repository> {
  const stored = await readStored(api);
  return openTarget({ ...stored, target: requireSettings(stored).target }, options);
}

export async function openTarget(
  access: Access,
  { openDisk = (node) => new LocalApiClient().openBackupDisk(node), signal }: OpenOptions = {},
): Promise<Repository> {
  await requireRestic();
  using draft = new DisposableStack();
  const connection = await connect(access, openDisk, draft);
  const resources = draft.move();
  const host = `${HOST_PREFIX}${access.clusterId}`;
  const run: Repository["run"] = async (args, onLine, options) => {
    const attempt = (...more: string[]): Promise<void> =>
      runRestic(connection, [...more, ...args], { onLine, signal, ...options });
    await attempt().catch((error: unknown) => {
      // A full or read-only target cannot store a lock, but must remain readable.
      if (!["restore", "dump"].includes(args[0] ?? "") || !hasReason(error, "TargetFull", "AccessDenied"))
        throw error;
      return attempt("--no-lock");
    });
  };
  const list = async (): Promise<ListedBackup[]> => {
    const lines: string[] = [];
    await run(["snapshots", "--json", "--no-lock"], (line) => void lines.push(line), { isProbe: true });
    return backupsOf(z.array(Snapshot).parse(JSON.parse(lines.join("\n"))), host);
  };
  return { host, connection, run, list, [Symbol.asyncDispose]: async () => resources.dispose() };
}

function backupsOf(snapshots: readonly z.output<typeof Snapshot>[], host: string): ListedBackup[] {
  return snapshots
    .filter(({ hostname }) => hostname.startsWith(HOST_PREFIX))
    .map(({ id, time, hostname, tags, summary }) => ({
      id,
      time: new Date(time).toISOString(),
      cluster: hostname.slice(HOST_PREFIX.length),
      isOwn: hostname === host,
      isComplete: !tags.includes(INCOMPLETE_TAG),
      files: summary.total_files_processed,
      bytes: summary.total_bytes_processed,
    }))
    .sort((left, right) => Date.parse(left.time) - Date.parse(right.time));
}
