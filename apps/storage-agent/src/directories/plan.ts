/** Decides what to change in the shared file system, and what to report about it. */
import {
  type DirectoriesSpec,
  type DirectoriesStatus,
  type DirectoryStatus,
  MAX_DIRECTORIES,
} from "@cluster-os/api";

export interface Entry {
  readonly isDirectory: boolean;
  readonly uid: number;
  readonly gid: number;
  readonly usedBytes: number;
  /** 0 if there is no quota. */
  readonly quotaBytes: number;
}

/** The entries of home/ and volumes/ and the project folders, by their path below the root: "home/ann". */
export type Entries = ReadonlyMap<string, Entry>;

export type DirectoryAction = { readonly path: string } & (
  | { readonly kind: "create-home"; readonly uid: number }
  | { readonly kind: "create-group-folder"; readonly gid: number }
  | { readonly kind: "create-volume" }
  | { readonly kind: "set-quota"; readonly bytes: number }
  | { readonly kind: "remove-volume" }
);

const KIB = 1024;
const MIB = 1024 * KIB;

/** Rounds a quota up to what every Ceph release accepts: a multiple of 4 MiB, or of 4 KiB below that. */
export function alignQuota(bytes: number): number {
  const unit = bytes >= 4 * MIB ? 4 * MIB : 4 * KIB;
  return Math.ceil(bytes / unit) * unit;
}

export function planDirectories(spec: DirectoriesSpec, entries: Entries): readonly DirectoryAction[] {
  const ensure = (create: DirectoryAction, quotaBytes = 0): readonly DirectoryAction[] => {
    const { path } = create;
    const entry = entries.get(path);
    if (entry?.isDirectory === false) return [];
    const bytes = alignQuota(quotaBytes);
    return [
      ...(entry === undefined ? [create] : []),
      ...(bytes === (entry?.quotaBytes ?? 0) ? [] : [{ kind: "set-quota", path, bytes } as const]),
    ];
  };
  return [
    ...spec.homes.flatMap(({ name, uid, quotaBytes }) =>
      ensure({ kind: "create-home", path: `home/${name}`, uid }, quotaBytes),
    ),
    ...(spec.groups ?? [])
      .filter(({ name, gid }) => !isForeign(entries.get(`shared/${name}`), gid))
      .flatMap(({ name, gid, quotaBytes }) =>
        ensure({ kind: "create-group-folder", path: `shared/${name}`, gid }, quotaBytes),
      ),
    ...spec.volumes.flatMap(({ name, quotaBytes }) =>
      ensure({ kind: "create-volume", path: `volumes/${name}` }, quotaBytes),
    ),
    ...spec.removeVolumes
      .filter((name) => entries.has(`volumes/${name}`) && !spec.volumes.some((kept) => kept.name === name))
      .map((name) => ({ kind: "remove-volume", path: `volumes/${name}` }) as const),
  ];
}

/** Describes the listed directories. `errors` holds the failed actions by path. */
export function describeDirectories(
  spec: DirectoriesSpec,
  entries: Entries,
  errors: ReadonlyMap<string, string>,
): Pick<DirectoriesStatus, "homes" | "groups" | "volumes" | "removedVolumes"> {
  const describe = (parent: string, name: string, uid?: number): DirectoryStatus => {
    const entry = entries.get(`${parent}/${name}`);
    const message = errors.get(`${parent}/${name}`) ?? (entry && problemOf(entry, uid));
    return {
      name,
      ...(entry?.isDirectory && { usedBytes: entry.usedBytes }),
      ...(entry?.isDirectory && entry.quotaBytes > 0 && { quotaBytes: entry.quotaBytes }),
      ...(message !== undefined && { message: message.slice(0, 256) }),
    };
  };
  const groups = spec.groups?.slice(0, MAX_DIRECTORIES).map(({ name, gid }) =>
    isForeign(entries.get(`shared/${name}`), gid)
      ? {
          name,
          message: "the name is taken by something that was not created for this group; move it away",
        }
      : describe("shared", name),
  );
  return {
    ...(groups && { groups }),
    homes: spec.homes.slice(0, MAX_DIRECTORIES).map(({ name, uid }) => describe("home", name, uid)),
    volumes: spec.volumes.slice(0, MAX_DIRECTORIES).map(({ name }) => describe("volumes", name)),
    removedVolumes: spec.removeVolumes
      .filter((name) => !entries.has(`volumes/${name}`))
      .slice(0, MAX_DIRECTORIES),
  };
}

/** Any user can create an entry in shared/, but only root one that root owns. */
function isForeign(entry: Entry | undefined, gid: number): boolean {
  return entry !== undefined && !(entry.isDirectory && entry.uid === 0 && entry.gid === gid);
}

function problemOf(entry: Entry, uid: number | undefined): string | undefined {
  if (!entry.isDirectory) return "the name is taken by a file or a link; move it away";
  if (uid === undefined || uid === entry.uid) return undefined;
  return `the directory belongs to UID ${entry.uid}, not to UID ${uid}; move it away, or hand it over with chown -R`;
}
