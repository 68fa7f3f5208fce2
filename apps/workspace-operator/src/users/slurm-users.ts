/** Keeps a ClusterUser for each entry of SlurmCluster.spec.users. */
import { isDeepStrictEqual } from "node:util";
import {
  clusterUserObject,
  isFromSlurmCluster,
  SlurmUsers,
  USER_SOURCES,
  UserName,
  userNameOf,
  type AccountList,
  type ClusterUserObject,
  type ClusterUserSpec,
  type SlurmClusterObject,
  type SlurmUser,
} from "@cluster-os/api";

/** The entries of spec.users; undefined if the SlurmCluster is missing or unreadable. */
export function slurmUsersOf(cluster: SlurmClusterObject | undefined): readonly SlurmUser[] | undefined {
  const spec = (cluster?.spec ?? {}) as { readonly users?: unknown };
  return cluster && SlurmUsers.safeParse(spec.users).data;
}

/** The entries as they were last known. Without a SlurmCluster, a user stays until their ClusterUser is deleted. */
export function lastSlurmUsers(
  users: readonly ClusterUserObject[],
  list: AccountList | undefined,
): readonly SlurmUser[] {
  const fromObjects = users.filter(isFromSlurmCluster).flatMap((user) => {
    const uid = user.status?.uid;
    return uid === undefined ? [] : { name: userNameOf(user), uid, ...copiedFields(user.spec ?? {}) };
  });
  const withoutObject = (list?.accounts ?? []).filter(
    (account) => account.isFromSlurmCluster === true && !UserName.safeParse(account.name).success,
  );
  return [...fromObjects, ...withoutObject];
}

export interface SlurmUserChanges {
  readonly create: readonly ClusterUserObject[];
  readonly update: readonly ClusterUserObject[];
  readonly remove: readonly ClusterUserObject[];
}

/**
 * The ClusterUsers have no `spec.uid`, because the uid of an entry can be edited. An entry whose name is reserved for
 * ClusterUsers gets none, but still gets its account.
 */
export function planSlurmUsers(
  entries: readonly SlurmUser[],
  users: readonly ClusterUserObject[],
): SlurmUserChanges {
  const names = new Set(users.map(userNameOf));
  const entryOf = (user: ClusterUserObject) => entries.find(({ name }) => name === userNameOf(user));
  const copies = users.filter(isFromSlurmCluster);
  return {
    create: entries
      .filter(({ name }) => !names.has(name) && UserName.safeParse(name).success)
      .map((entry) => clusterUserObject(entry.name, copiedFields(entry), USER_SOURCES.slurmCluster)),
    update: copies.flatMap((user) => {
      const entry = entryOf(user);
      if (!entry || isDeepStrictEqual(copiedFields(entry), copiedFields(user.spec ?? {}))) return [];
      const { fullName: _fullName, sshKeys: _sshKeys, ...others } = user.spec ?? {};
      return { ...user, spec: { ...others, ...copiedFields(entry) } };
    }),
    remove: copies.filter((user) => entryOf(user) === undefined),
  };
}

type CopiedFields = Pick<ClusterUserSpec, "fullName" | "sshKeys">;

function copiedFields({ fullName, sshKeys }: CopiedFields): CopiedFields {
  return { ...(fullName !== undefined && { fullName }), ...(sshKeys !== undefined && { sshKeys }) };
}
