import type { AccountList, ListedAccount, SlurmUser } from "@cluster-os/api";

export type DesiredAccount = Omit<ListedAccount, "revision">;

/** What the node knows about the cluster's users. A source that is missing or unreadable is undefined. */
export interface AccountSources {
  /** The list that workspace-operator publishes. */
  readonly list: AccountList | undefined;
  /** The last list that this node could read. */
  readonly savedList: AccountList | undefined;
  /** SlurmCluster.spec.users. */
  readonly slurmUsers: readonly SlurmUser[] | undefined;
}

/**
 * Returns all accounts that should exist, or undefined if the sources do not tell. SlurmCluster.spec.users applies
 * directly, so that it works without workspace-operator. A ClusterUser of its own has precedence over an entry there.
 */
export function desiredAccounts(sources: AccountSources): readonly DesiredAccount[] | undefined {
  const { list, savedList, slurmUsers } = sources;
  if (slurmUsers === undefined) return list?.accounts;
  const listed = (list ?? savedList)?.accounts ?? [];
  const own = listed.filter(({ isFromSlurmCluster }) => isFromSlurmCluster !== true);
  const fromSlurm = slurmUsers
    .filter((user) => !own.some(({ name, uid }) => name === user.name || uid === user.uid))
    .map((user): DesiredAccount => {
      const { admin, disabled, passwordHash } = listed.find(({ name }) => name === user.name) ?? {};
      return { ...user, admin, disabled, passwordHash };
    });
  return [...own, ...fromSlurm];
}
