/**
 * The format of the list of accounts in the Secret and on a node's disk. An older node-agent rejects the whole list if a name in
 * `accounts` has a dot, so those accounts are in a field that it ignores.
 */
import { AccountList, type ListedAccount } from "./secrets.ts";

export function hasDottedName({ name }: Pick<ListedAccount, "name">): boolean {
  return name.includes(".");
}

export function storedAccountList(list: AccountList): object {
  const dottedAccounts = list.accounts.filter(hasDottedName);
  if (dottedAccounts.length === 0) return list;
  return { ...list, accounts: list.accounts.filter((account) => !hasDottedName(account)), dottedAccounts };
}

/** Reads the result of {@link storedAccountList}, and restores the order by UID. */
export const StoredAccountList = AccountList.extend({
  dottedAccounts: AccountList.shape.accounts.optional(),
}).transform(({ dottedAccounts, ...list }): AccountList => {
  if (dottedAccounts === undefined) return list;
  return { ...list, accounts: [...list.accounts, ...dottedAccounts].sort((a, b) => a.uid - b.uid) };
});
