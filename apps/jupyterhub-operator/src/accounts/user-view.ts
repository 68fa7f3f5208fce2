import { findCondition, userNameOf, type ClusterUserObject } from "@cluster-os/api";

/** All that the hub learns about a user. */
export interface UserView {
  readonly name: string;
  readonly uid: number | undefined;
  readonly fullName?: string;
  /** GIDs by group name. */
  readonly groups?: Readonly<Record<string, number>>;
  readonly admin: boolean;
  /** Whether the account and its home exist on every node that is up. */
  readonly ready: boolean;
  /** Why the account is not ready. */
  readonly message?: string;
}

export function viewOf(user: ClusterUserObject): UserView {
  const { fullName, admin = false } = user.spec ?? {};
  const condition = findCondition(user.status?.conditions, "Ready");
  const groups = user.status?.groups?.map(({ name, gid }) => [name, gid] as const);
  const ready = condition?.status === "True";
  return {
    name: userNameOf(user),
    uid: user.status?.uid,
    ...(fullName !== undefined && { fullName }),
    ...(groups && { groups: Object.fromEntries(groups) }),
    admin,
    ready,
    ...(!ready && { message: condition?.message ?? "the account is being created" }),
  };
}
