import { type ClusterUserObject, type DirectoriesSpec, MAX_DIRECTORIES, userNameOf } from "@cluster-os/api";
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
