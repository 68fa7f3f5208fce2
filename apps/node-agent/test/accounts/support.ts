import type { Account, AccountAction } from "../../src/roles/accounts/plan.ts";

export const PASSWORD = "correct horse";
/** The hash of PASSWORD, from the library that the CLI uses. */
export const HASH = "$2b$04$NUcXXJt3pU.73RrUP1lMYOIiEF/.agl3iaOxcE7DKXueN/VAOw27y";

/** The accounts after an action. */
export function applied(accounts: readonly Account[], action: AccountAction): readonly Account[] {
  const change = (changes: Partial<Account>): readonly Account[] =>
    accounts.map((account) => (account.name === action.name ? { ...account, ...changes } : account));
  switch (action.kind) {
    case "add-account": {
      const { name, uid, fullName } = action;
      return [
        ...accounts,
        { name, uid, fullName, isManaged: true, isLocked: false, isAdmin: false, sshKeys: [] },
      ];
    }
    case "remove-half-account":
      return accounts.filter(({ name }) => name !== action.name);
    case "set-full-name":
      return change({ fullName: action.fullName });
    case "set-ssh-keys":
      return change({ sshKeys: action.sshKeys });
    case "set-password":
      return change({ passwordHash: action.passwordHash });
    case "grant-admin":
    case "revoke-admin":
      return change({ isAdmin: action.kind === "grant-admin" });
    case "lock-account":
    case "unlock-account":
      return change({ isLocked: action.kind === "lock-account" });
  }
}
