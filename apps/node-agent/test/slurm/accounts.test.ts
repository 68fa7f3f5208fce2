import type { SlurmUser } from "@cluster-os/api";
import { expect } from "chai";
import fc from "fast-check";
import {
  planAccounts,
  type Account,
  type AccountAction,
  type Group,
} from "../../src/roles/slurm/accounts.ts";

describe("slurm: accounts", () => {
  const ada: SlurmUser = {
    name: "ada",
    uid: 2000,
    fullName: "Ada Lovelace",
    sshKeys: ["ssh-ed25519 AAAA ada"],
  };
  const account: Account = {
    name: "ada",
    uid: 2000,
    fullName: "Ada Lovelace",
    isOurs: true,
    isLocked: false,
    sshKeys: ["ssh-ed25519 AAAA ada"],
    hasHome: true,
  };
  const system = { ...account, name: "operator", uid: 37, isOurs: false, sshKeys: [], hasHome: false };
  const operator = { ...ada, name: "operator" };
  const cases: readonly {
    name: string;
    accounts: readonly Account[];
    groups?: readonly Group[];
    users: readonly SlurmUser[];
    actions?: readonly string[];
    problem?: string;
  }[] = [
    {
      name: "a user is added, with keys",
      accounts: [],
      users: [ada],
      actions: ["add-account", "make-home", "set-ssh-keys"],
    },
    {
      name: "the power was cut after the group was made",
      accounts: [],
      groups: [{ name: "ada", gid: 2000 }],
      users: [ada],
      actions: ["add-account", "make-home", "set-ssh-keys"],
    },
    {
      name: "and amid the account",
      accounts: [{ ...account, isOurs: "half", sshKeys: [], hasHome: false }],
      groups: [{ name: "ada", gid: 2000 }],
      users: [ada],
      actions: ["remove-half-account", "add-account", "make-home", "set-ssh-keys"],
    },
    {
      name: "and before there was a home directory",
      accounts: [{ ...account, hasHome: false }],
      users: [ada],
      actions: ["make-home"],
    },
    {
      name: "a group of the system has the name: that user has no account, the others have",
      accounts: [],
      groups: [{ name: "operator", gid: 37 }],
      users: [operator, { ...ada, uid: 2001 }],
      actions: ["add-account", "make-home", "set-ssh-keys"],
      problem: "group operator already exists on this node (gid 37); choose another name",
    },
    {
      name: "so has an account of the system",
      accounts: [system],
      users: [operator],
      problem: "operator already exists as a local account on this node; choose another name",
    },
    {
      name: "a group has the number",
      accounts: [],
      groups: [{ name: "lab", gid: 2000 }],
      users: [ada],
      problem: "gid 2000 belongs to group lab",
    },
    { name: "nothing where it is there", accounts: [account], users: [ada], actions: [] },
    {
      name: "another full name",
      accounts: [{ ...account, fullName: "A" }],
      users: [ada],
      actions: ["rename-person"],
    },
    {
      name: "keys that went",
      accounts: [account],
      users: [{ name: "ada", uid: 2000, fullName: "Ada Lovelace" }],
      actions: ["set-ssh-keys"],
    },
    {
      name: "who is no longer declared is locked out",
      accounts: [account],
      users: [],
      actions: ["lock-account"],
    },
    { name: "once", accounts: [{ ...account, isLocked: true }], users: [], actions: [] },
    {
      name: "and comes back",
      accounts: [{ ...account, isLocked: true }],
      users: [ada],
      actions: ["unlock-account"],
    },
    {
      name: "a person's own account is never touched",
      accounts: [{ ...account, isOurs: false }],
      users: [],
      actions: [],
    },
    {
      name: "nor taken over",
      accounts: [{ ...account, isOurs: false }],
      users: [ada],
      actions: [],
      problem: "already exists as a local account",
    },
    {
      name: "a uid is one person's",
      accounts: [{ ...account, name: "bob", isOurs: false }],
      users: [ada],
      actions: [],
      problem: "uid 2000 belongs to bob",
    },
    {
      name: "a uid does not change",
      accounts: [{ ...account, uid: 2001 }],
      users: [ada],
      actions: [],
      problem: "has uid 2001 on this node, but 2000",
    },
  ];
  for (const { name, accounts, groups = [], users, actions = [], problem } of cases) {
    it(name, () => {
      const plan = planAccounts({ accounts, groups }, users);
      expect(plan.actions.map(({ kind }) => kind)).to.deep.equal(actions);
      if (problem === undefined) expect(plan.problems).to.deep.equal([]);
      else expect(plan.problems.join()).to.include(problem);
    });
  }

  it("settles, on what was declared", () => {
    const user = fc.record({
      name: fc.constantFrom("ada", "bob", "eve"),
      uid: fc.constantFrom(2000, 2001, 2002),
      fullName: fc.constantFrom("", "A"),
      sshKeys: fc.subarray(["ssh-ed25519 AAAA x", "ssh-ed25519 BBBB y"]),
    });
    const users = fc
      .uniqueArray(user, { selector: ({ name }) => name })
      .filter((all) => new Set(all.map(({ uid }) => uid)).size === all.length);
    fc.assert(
      fc.property(users, users, (first, second) => {
        const after = [first, second].reduce<readonly Account[]>(
          (accounts, wished) =>
            planAccounts({ accounts, groups: [] }, wished).actions.reduce(applied, accounts),
          [],
        );
        const { actions, problems } = planAccounts({ accounts: after, groups: [] }, second);
        expect(actions).to.deep.equal([]);
        const refused = second.filter(({ name }) =>
          problems.some(
            (problem) => problem.startsWith(`user ${name}:`) || problem.startsWith(`user ${name} `),
          ),
        );
        const open = after
          .filter(({ isLocked }) => !isLocked)
          .map(({ name, uid, sshKeys }) => ({ name, uid, sshKeys }));
        const wished = second
          .filter((one) => !refused.includes(one))
          .map(({ name, uid, sshKeys }) => ({ name, uid, sshKeys }));
        expect(open).to.have.deep.members([
          ...wished,
          ...open.filter(({ name }) => refused.some((one) => one.name === name)),
        ]);
      }),
    );
  });
});

function applied(accounts: readonly Account[], action: AccountAction): readonly Account[] {
  const change = (changes: Partial<Account>): readonly Account[] =>
    accounts.map((account) => (account.name === action.name ? { ...account, ...changes } : account));
  switch (action.kind) {
    case "add-account":
      return [
        ...accounts,
        {
          name: action.name,
          uid: action.uid,
          fullName: action.fullName,
          isOurs: true,
          isLocked: false,
          sshKeys: [],
          hasHome: false,
        },
      ];
    case "remove-half-account":
      return accounts.filter(({ name }) => name !== action.name);
    case "make-home":
      return change({ hasHome: true });
    case "rename-person":
      return change({ fullName: action.fullName });
    case "set-ssh-keys":
      return change({ sshKeys: action.sshKeys });
    case "unlock-account":
      return change({ isLocked: false });
    case "lock-account":
      return change({ isLocked: true, sshKeys: [] });
  }
}
