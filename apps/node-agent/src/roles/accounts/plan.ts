import { isDeepStrictEqual } from "node:util";
import type { DesiredAccount } from "./desired.ts";

/** Managed accounts are the members of this group. No other account is ever changed. */
export const ACCOUNTS_GROUP = "cluster-os-users";

/** /etc/sudoers.d/cluster-os lets the members of this group run sudo with their password. */
export const ADMINS_GROUP = "cluster-os-admins";

/** An account on this node, managed or not. */
export interface Account {
  readonly name: string;
  readonly uid: number;
  readonly fullName: string;
  /** "half" if its creation was interrupted before it joined {@link ACCOUNTS_GROUP}. */
  readonly isManaged: boolean | "half";
  readonly isLocked: boolean;
  readonly isAdmin: boolean;
  readonly sshKeys: readonly string[];
  /** Only a bcrypt hash counts. `passwd` writes another kind, which stays until the user gets a cluster password. */
  readonly passwordHash?: string | undefined;
}

export interface Group {
  readonly name: string;
  readonly gid: number;
  readonly members?: readonly string[];
  /** Whether node-agent created it for a ClusterGroup. */
  readonly isManaged?: boolean;
}

export interface ObservedAccounts {
  readonly accounts: readonly Account[];
  readonly groups: readonly Group[];
}

export type AccountAction = { readonly name: string } & (
  | { readonly kind: "add-account"; readonly uid: number; readonly fullName: string }
  | { readonly kind: "remove-half-account" }
  | { readonly kind: "set-full-name"; readonly fullName: string }
  | { readonly kind: "set-ssh-keys"; readonly sshKeys: readonly string[] }
  | { readonly kind: "set-password"; readonly passwordHash: string | undefined }
  | { readonly kind: "grant-admin" | "revoke-admin" | "lock-account" | "unlock-account" }
);

export interface AccountProblem {
  readonly user: string;
  readonly message: string;
}

export interface AccountPlan {
  readonly actions: readonly AccountAction[];
  readonly problems: readonly AccountProblem[];
}

type Access = Pick<Account, "isLocked" | "isAdmin" | "sshKeys" | "passwordHash">;

const NEW_ACCOUNT: Access = { isLocked: false, isAdmin: false, sshKeys: [] };
const NO_ACCESS: Access = { ...NEW_ACCOUNT, isLocked: true };

/** Plans the changes to this node's accounts. An account is never deleted once it was usable, and never changes its UID. */
export function planAccounts(observed: ObservedAccounts, users: readonly DesiredAccount[]): AccountPlan {
  const names = new Set(users.map(({ name }) => name));
  const actions = observed.accounts
    .filter(({ name, isManaged }) => isManaged === true && !names.has(name))
    .flatMap((account) => planAccess(account.name, account, NO_ACCESS));
  const problems: AccountProblem[] = [];
  for (const user of users) {
    const found = observed.accounts.find(({ name }) => name === user.name);
    const message = conflictOf(user, observed);
    if (message === undefined) actions.push(...planUser(user, found));
    else {
      problems.push({ user: user.name, message });
      // A conflict must not keep revoked keys or privileges alive, and must not reopen a locked account.
      if (found?.isManaged === true)
        actions.push(...planAccess(user.name, found, found.isLocked ? NO_ACCESS : accessOf(user)));
    }
  }
  return { actions, problems };
}

/** The keys that may log in as root. A conflict does not exclude an administrator, who needs root to resolve it. */
export function rootKeysOf(users: readonly DesiredAccount[]): readonly string[] {
  return users.map(accessOf).flatMap(({ isAdmin, sshKeys }) => (isAdmin ? sshKeys : []));
}

function accessOf({ disabled, admin = false, sshKeys = [], passwordHash }: DesiredAccount): Access {
  return disabled === true ? NO_ACCESS : { isLocked: false, isAdmin: admin, sshKeys, passwordHash };
}

function planUser(user: DesiredAccount, found: Account | undefined): readonly AccountAction[] {
  const { name, uid, fullName = "" } = user;
  if (found?.isManaged === true) {
    const rename = found.fullName === fullName ? [] : [{ kind: "set-full-name", name, fullName } as const];
    return [...planAccess(name, found, accessOf(user)), ...rename];
  }
  return [
    ...(found ? [{ kind: "remove-half-account", name } as const] : []),
    { kind: "add-account", name, uid, fullName },
    ...planAccess(name, NEW_ACCOUNT, accessOf(user)),
  ];
}

/** Locks first and unlocks last, so that old credentials never work on an open account. */
function planAccess(name: string, actual: Access, desired: Access): readonly AccountAction[] {
  const { isLocked, isAdmin, sshKeys, passwordHash } = desired;
  const actions: AccountAction[] = [];
  if (isLocked && !actual.isLocked) actions.push({ kind: "lock-account", name });
  if (!isAdmin && actual.isAdmin) actions.push({ kind: "revoke-admin", name });
  if (!isDeepStrictEqual(actual.sshKeys, sshKeys)) actions.push({ kind: "set-ssh-keys", name, sshKeys });
  if (actual.passwordHash !== passwordHash) actions.push({ kind: "set-password", name, passwordHash });
  if (isAdmin && !actual.isAdmin) actions.push({ kind: "grant-admin", name });
  if (!isLocked && actual.isLocked) actions.push({ kind: "unlock-account", name });
  return actions;
}

function conflictOf(
  { name, uid }: DesiredAccount,
  { accounts, groups }: ObservedAccounts,
): string | undefined {
  const same = accounts.find((account) => account.name === name);
  const other = accounts.find((account) => account.uid === uid && account.name !== name);
  const group = groups.find((one) => one.name === name);
  const otherGroup = groups.find((one) => one.gid === uid && one.name !== name);
  if (same?.isManaged === false)
    return `user ${name} already exists as a local account on this node; choose another name, or remove that account`;
  if (other) return `user ${name}: uid ${uid} belongs to ${other.name} on this node; choose another uid`;
  if (same && same.uid !== uid)
    return `user ${name} has uid ${same.uid} on this node, but ${uid} in the spec; use the same uid for both`;
  if (group && group.gid !== uid)
    return `user ${name}: group ${name} already exists on this node (gid ${group.gid}); choose another name`;
  if (otherGroup)
    return `user ${name}: gid ${uid} belongs to group ${otherGroup.name} on this node; choose another uid`;
  return undefined;
}
