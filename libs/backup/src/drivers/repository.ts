import { STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { z } from "zod";
import { connect, type Access, type OpenDisk } from "./connect.ts";
import { hasReason } from "../errors.ts";
import { backupsOf, HOST_PREFIX, Snapshot, type ListedBackup } from "../parts.ts";
import { requireRestic, runRestic, type Connection, type ResticOptions } from "./restic.ts";
import { readStored, requireSettings, type Api } from "./store.ts";

/** Where a restic snapshot holds the shared file system and the cluster's state. */
export const BACKUP_LAYOUT = {
  files: STORAGE_MOUNT_POINT,
  state: "/var/lib/cluster-os-backup/state",
  /** Only in a part: the files in it that have several names. */
  links: "/var/lib/cluster-os-backup/links",
} as const;

export interface Listing {
  readonly snapshots: readonly Snapshot[];
  /** The backups of all clusters, oldest first. */
  readonly backups: ListedBackup[];
  /** False if restic has skipped a snapshot that it could not read. */
  readonly isWhole: boolean;
  /** The IDs of those that the target returned with a wrong checksum. */
  readonly corrupt: readonly string[];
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
  readonly snapshots: (...flags: string[]) => Promise<Listing>;
  readonly list: () => Promise<ListedBackup[]>;
}

export interface OpenOptions {
  readonly openDisk?: OpenDisk | undefined;
  readonly signal?: AbortSignal;
}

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
      if (!["restore", "dump", "find"].includes(args[0] ?? "")) throw error;
      // One damaged index file stops every read. The packs hold what it listed.
      if (/<index\/\w+>\): invalid data/.test(String(error)))
        return run(["repair", "index"]).then(() => attempt());
      // A full or read-only target cannot store a lock, but must remain readable.
      if (!hasReason(error, "TargetFull", "AccessDenied")) throw error;
      return attempt("--no-lock");
    });
  };
  const snapshots = async (...flags: string[]): Promise<Listing> => {
    const lines: string[] = [];
    const errors: string[] = [];
    const options = { isProbe: true, onError: (line: string): void => void errors.push(line) };
    await run(["snapshots", "--json", "--no-lock", ...flags], (line) => void lines.push(line), options);
    const isWhole = !errors.some((line) => line.startsWith("Ignoring"));
    const corrupt = errors.join("\n").match(/(?<=^Ignoring ")\w{64}(?=".*: invalid data returned$)/gm) ?? [];
    const all = z.array(Snapshot).parse(JSON.parse(lines.join("\n")));
    return { snapshots: all, backups: backupsOf(all, host, BACKUP_LAYOUT.state), isWhole, corrupt };
  };
  const list = async (): Promise<ListedBackup[]> => (await snapshots()).backups;
  return { host, connection, run, snapshots, list, [Symbol.asyncDispose]: async () => resources.dispose() };
}
