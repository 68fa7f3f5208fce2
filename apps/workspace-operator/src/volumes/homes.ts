import {
  type ClusterGroupObject,
  type ClusterUserObject,
  type DirectoriesSpec,
  MAX_DIRECTORIES,
  userNameOf,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { bytesOf } from "./quantity.ts";

/** Lists the home of every user who has an account. A disabled user keeps the home and its quota. */
export function planHomes(
  users: readonly ClusterUserObject[],
  defaultQuota: string | undefined,
): DirectoriesSpec["homes"] {
  return users
    .flatMap((user) => {
      const uid = user.status?.uid;
      const quotaBytes = bytesOf(user.spec?.homeQuota ?? defaultQuota);
      return uid === undefined
        ? []
        : [{ name: userNameOf(user), uid, ...(quotaBytes !== undefined && { quotaBytes }) }];
    })
    .sort((one, other) => one.uid - other.uid || compareText(one.name, other.name))
    .slice(0, MAX_DIRECTORIES);
}

/** Lists the project folder of every group that has a GID, or returns undefined if there is none. */
export function planGroupFolders(groups: readonly ClusterGroupObject[]): DirectoriesSpec["groups"] {
  const folders = groups.flatMap(({ metadata: { name }, spec, status }) =>
    status?.gid === undefined ? [] : [{ name, gid: status.gid, quotaBytes: bytesOf(spec?.quota) }],
  );
  return folders.length === 0 ? undefined : folders.sort((one, other) => one.gid - other.gid);
}
