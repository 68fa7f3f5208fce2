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
  /** Whether SlurmCluster.spec.nodeLabels leaves this node out. */
  readonly isOutsideSlurm: boolean;
}

/**
 * Returns all accounts that should exist, or undefined if the sources do not determine them. SlurmCluster.spec.users applies
 * directly, so that it works without workspace-operator. A ClusterUser of its own has precedence over an entry there. On a node
 * outside SLURM, the entries' accounts are locked, except those of administrators.
 */
export function desiredAccounts(sources: AccountSources): readonly DesiredAccount[] | undefined {
  const { list, savedList, slurmUsers, isOutsideSlurm } = sources;
  const restrict = (account: DesiredAccount): DesiredAccount =>
    isOutsideSlurm && account.admin !== true ? { ...account, disabled: true } : account;
  if (slurmUsers === undefined)
    return list?.accounts.map((account) =>
      account.isFromSlurmCluster === true ? restrict(account) : account,
    );
  const listed = (list ?? savedList)?.accounts ?? [];
  const own = listed.filter(({ isFromSlurmCluster }) => isFromSlurmCluster !== true);
  const fromSlurm = slurmUsers
    .filter((user) => !own.some(({ name, uid }) => name === user.name || uid === user.uid))
    .map((user): DesiredAccount => {
      const { admin, disabled, passwordHash, groups } = listed.find(({ name }) => name === user.name) ?? {};
      return restrict({ ...user, admin, disabled, passwordHash, ...(groups && { groups }) });
    });
  return [...own, ...fromSlurm];
}
