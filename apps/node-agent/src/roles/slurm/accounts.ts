import type { SlurmUser } from "@cluster-os/api";

/** Accounts of people that are ours are members of this group: what Debian or a person made is never touched. */
export const ACCOUNTS_GROUP = "cluster-os-users";

/** An account of this machine, whoever made it. */
export interface Account {
  readonly name: string;
  readonly uid: number;
  readonly fullName: string;
  /** Whether it is a member of {@link ACCOUNTS_GROUP}; "half" where we began to make it, and were cut off. */
  readonly isOurs: boolean | "half";
  readonly isLocked: boolean;
  /** Public keys with which it may log in, in order, as far as they are ours. */
  readonly sshKeys: readonly string[];
  /** Whether its home directory is there. */
  readonly hasHome: boolean;
}

export interface Group {
  readonly name: string;
  readonly gid: number;
}

/** All accounts and groups of a machine. */
export interface AccountsObserved {
  readonly accounts: readonly Account[];
  readonly groups: readonly Group[];
}

export type AccountAction =
  /** With a group of the same name and number, which may be there. */
  | { readonly kind: "add-account"; readonly name: string; readonly uid: number; readonly fullName: string }
  /** What is there of an account that we did not come to make whole: nobody has used it. */
  | { readonly kind: "remove-half-account"; readonly name: string }
  | { readonly kind: "make-home"; readonly name: string; readonly uid: number }
  | { readonly kind: "rename-person"; readonly name: string; readonly fullName: string }
  | { readonly kind: "set-ssh-keys"; readonly name: string; readonly sshKeys: readonly string[] }
  | { readonly kind: "unlock-account"; readonly name: string }
  /** The home directory stays: what is in it is the person's. */
  | { readonly kind: "lock-account"; readonly name: string };

export interface AccountPlan {
  readonly actions: readonly AccountAction[];
  /** What stands in the way of users, in words. */
  readonly problems: readonly string[];
}

/** What brings the people's accounts to what is declared. The same name has the same number everywhere, or no account. */
export function planAccounts(observed: AccountsObserved, users: readonly SlurmUser[]): AccountPlan {
  const { accounts } = observed;
  const actions: AccountAction[] = [];
  const problems: string[] = [];
  for (const user of users) {
    const problem = problemOf(user, observed);
    if (problem !== undefined) problems.push(problem);
    else
      actions.push(
        ...planUser(
          user,
          accounts.find(({ name }) => name === user.name),
        ),
      );
  }
  for (const { name, isOurs, isLocked } of accounts) {
    if (isOurs === true && !isLocked && !users.some((user) => user.name === name))
      actions.push({ kind: "lock-account", name });
  }
  return { actions, problems };
}

function planUser(
  { name, uid, fullName = "", sshKeys = [] }: SlurmUser,
  found: Account | undefined,
): AccountAction[] {
  const account = found?.isOurs === true ? found : undefined;
  const actions: AccountAction[] = [];
  if (found && !account) actions.push({ kind: "remove-half-account", name });
  if (!account) actions.push({ kind: "add-account", name, uid, fullName });
  if (account?.hasHome !== true) actions.push({ kind: "make-home", name, uid });
  if (account && account.fullName !== fullName) actions.push({ kind: "rename-person", name, fullName });
  if (account?.isLocked === true) actions.push({ kind: "unlock-account", name });
  if (!isSame(account?.sshKeys ?? [], sshKeys)) actions.push({ kind: "set-ssh-keys", name, sshKeys });
  return actions;
}

/** Why a user has no account on this machine, and what to do about it. */
function problemOf({ name, uid }: SlurmUser, { accounts, groups }: AccountsObserved): string | undefined {
  const same = accounts.find((account) => account.name === name);
  const other = accounts.find((account) => account.uid === uid && account.name !== name);
  const group = groups.find((one) => one.name === name);
  const otherGroup = groups.find((one) => one.gid === uid && one.name !== name);
  if (other) return `user ${name}: uid ${uid} belongs to ${other.name} on this node; choose another uid`;
  if (same && same.isOurs === false)
    return `user ${name} already exists as a local account on this node; choose another name, or remove that account`;
  if (same && same.uid !== uid)
    return `user ${name} has uid ${same.uid} on this node, but ${uid} in the spec; use the same uid for both`;
  if (group && group.gid !== uid)
    return `user ${name}: group ${name} already exists on this node (gid ${group.gid}); choose another name`;
  if (otherGroup)
    return `user ${name}: gid ${uid} belongs to group ${otherGroup.name} on this node; choose another uid`;
  return undefined;
}

function isSame(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((line, index) => line === right[index]);
}
