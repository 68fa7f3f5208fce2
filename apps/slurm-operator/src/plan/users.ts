import { isEnabledUser, userNameOf, type ClusterUserObject, type SlurmUser } from "@cluster-os/api";

export type TokenUser = Pick<SlurmUser, "name" | "uid">;

/** The users who may have a token: those in the SlurmCluster and the enabled ClusterUsers. Disabling a ClusterUser overrides both. */
export function tokenUsers(
  declared: readonly TokenUser[],
  clusterUsers: readonly ClusterUserObject[],
): readonly TokenUser[] {
  const uids = new Map(declared.map(({ name, uid }) => [name, uid]));
  for (const user of clusterUsers) {
    const uid = user.status?.uid;
    if (uid !== undefined && isEnabledUser(user)) uids.set(userNameOf(user), uid);
    else if (user.spec?.disabled === true) uids.delete(userNameOf(user));
  }
  return [...uids].map(([name, uid]) => ({ name, uid }));
}
