import { expect } from "chai";
import * as fc from "fast-check";
import type { DesiredAccount } from "../../src/roles/accounts/desired.ts";
import { planAccounts, rootKeysOf, type Account, type Group } from "../../src/roles/accounts/plan.ts";
import { reportIds } from "../../src/roles/accounts/report.ts";
import { applied, HASH } from "./support.ts";

describe("accounts: plan", () => {
  const ada: DesiredAccount = {
    name: "ada",
    uid: 2000,
    fullName: "Ada Lovelace",
    sshKeys: ["ssh-ed25519 AAAA ada"],
  };
  const account: Account = {
    name: "ada",
    uid: 2000,
    fullName: "Ada Lovelace",
    isManaged: true,
    isLocked: false,
    sshKeys: ["ssh-ed25519 AAAA ada"],
    isAdmin: false,
  };
  const system = { ...account, name: "operator", uid: 37, isManaged: false, sshKeys: [] };
  const operator = { ...ada, name: "operator" };
  const cases: readonly {
    name: string;
    accounts: readonly Account[];
    groups?: readonly Group[];
    users: readonly DesiredAccount[];
    actions?: readonly string[];
    problem?: string;
  }[] = [
    {
      name: "a user is added, with keys",
      accounts: [],
      users: [ada],
      actions: ["add-account", "set-ssh-keys"],
    },
    {
      name: "after a power cut, the existing group is used",
      accounts: [],
      groups: [{ name: "ada", gid: 2000 }],
      users: [ada],
      actions: ["add-account", "set-ssh-keys"],
    },
    {
      name: "a half-created account is replaced",
      accounts: [{ ...account, isManaged: "half", sshKeys: [] }],
      groups: [{ name: "ada", gid: 2000 }],
      users: [ada],
      actions: ["remove-half-account", "add-account", "set-ssh-keys"],
    },
    {
      name: "a system group has the name: that user gets no account, and the others do",
      accounts: [],
      groups: [{ name: "operator", gid: 37 }],
      users: [operator, { ...ada, uid: 2001 }],
      actions: ["add-account", "set-ssh-keys"],
      problem: "group operator already exists on this node (gid 37); choose another name",
    },
    {
      name: "a system account has the name",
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
    { name: "an account in the desired state is left alone", accounts: [account], users: [ada], actions: [] },
    {
      name: "another full name",
      accounts: [{ ...account, fullName: "A" }],
      users: [ada],
      actions: ["set-full-name"],
    },
    {
      name: "removed keys are deleted",
      accounts: [account],
      users: [{ name: "ada", uid: 2000, fullName: "Ada Lovelace" }],
      actions: ["set-ssh-keys"],
    },
    {
      name: "a removed user is locked",
      accounts: [account],
      users: [],
      actions: ["lock-account", "set-ssh-keys"],
    },
    {
      name: "a locked account stays as it is",
      accounts: [{ ...account, isLocked: true, sshKeys: [] }],
      users: [],
      actions: [],
    },
    {
      name: "a user who is added again is unlocked",
      accounts: [{ ...account, isLocked: true }],
      users: [ada],
      actions: ["unlock-account"],
    },
    {
      name: "a local account is never touched",
      accounts: [{ ...account, isManaged: false }],
      users: [],
      actions: [],
    },
    {
      name: "a local account is never taken over",
      accounts: [{ ...account, isManaged: false }],
      users: [ada],
      actions: [],
      problem: "already exists as a local account",
    },
    {
      name: "a uid belongs to one account",
      accounts: [{ ...account, name: "bob", isManaged: false }],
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
    {
      name: "an administrator gets the password before sudo",
      accounts: [account],
      users: [{ ...ada, admin: true, passwordHash: HASH }],
      actions: ["set-password", "grant-admin"],
    },
    {
      name: "disabling removes all access",
      accounts: [{ ...account, isAdmin: true, passwordHash: HASH }],
      users: [{ ...ada, admin: true, passwordHash: HASH, disabled: true }],
      actions: ["lock-account", "revoke-admin", "set-ssh-keys", "set-password"],
    },
    {
      name: "a disabled user is created without keys",
      accounts: [],
      users: [{ ...ada, disabled: true }],
      actions: ["add-account", "lock-account"],
    },
    {
      name: "a conflict does not prevent disabling",
      accounts: [{ ...account, uid: 2001 }],
      users: [{ ...ada, disabled: true }],
      actions: ["lock-account", "set-ssh-keys"],
      problem: "has uid 2001",
    },
    {
      name: "a conflict does not unlock",
      accounts: [{ ...account, uid: 2001, isLocked: true, sshKeys: [] }],
      users: [ada],
      problem: "has uid 2001",
    },
    {
      name: "a local account is not disabled",
      accounts: [{ ...account, isManaged: false }],
      users: [{ ...ada, disabled: true }],
      problem: "local account",
    },
  ];
  for (const { name, accounts, groups = [], users, actions = [], problem } of cases) {
    it(name, () => {
      const plan = planAccounts({ accounts, groups }, users);
      expect(plan.actions.map(({ kind }) => kind)).to.deep.equal(actions);
      if (problem === undefined) expect(plan.problems).to.deep.equal([]);
      else expect(plan.problems[0]?.message).to.include(problem);
    });
  }

  it("converges on the desired users", async () => {
    const user = fc.record({
      name: fc.constantFrom("ada", "bob", "eve"),
      uid: fc.constantFrom(2000, 2001, 2002),
      fullName: fc.constantFrom("", "A"),
      admin: fc.boolean(),
      passwordHash: fc.constantFrom(undefined, HASH),
      sshKeys: fc.subarray(["ssh-ed25519 AAAA x", "ssh-ed25519 BBBB y"]),
    });
    const users = fc
      .uniqueArray(user, { selector: ({ name }) => name })
      .filter((all) => new Set(all.map(({ uid }) => uid)).size === all.length);
    await fc.assert(
      fc.property(users, users, (first, second) => {
        const after = [first, second].reduce<readonly Account[]>(
          (accounts, desired) =>
            planAccounts({ accounts, groups: [] }, desired).actions.reduce(applied, accounts),
          [],
        );
        const { actions, problems } = planAccounts({ accounts: after, groups: [] }, second);
        expect(actions).to.deep.equal([]);
        const rejected = second.filter(({ name }) => problems.some(({ user }) => user === name));
        const open = after
          .filter(({ isLocked }) => !isLocked)
          .map(({ name, uid, sshKeys }) => ({ name, uid, sshKeys }));
        const desired = second
          .filter((one) => !rejected.includes(one))
          .map(({ name, uid, sshKeys }) => ({ name, uid, sshKeys }));
        expect(open).to.have.deep.members([
          ...desired,
          ...open.filter(({ name }) => rejected.some((one) => one.name === name)),
        ]);
      }),
    );
  });

  it("lets only enabled administrators log in as root", () => {
    const users = [ada, { ...ada, admin: true, sshKeys: ["a"] }, { ...ada, admin: true, disabled: true }];
    expect(rootKeysOf(users)).to.deep.equal(["a"]);
  });

  it("reports the IDs that the cluster may not know", () => {
    const accounts = [
      account,
      system,
      { ...account, name: "old", uid: 10_004 },
      { ...system, name: "site", uid: 10_001 },
    ];
    const groups = [
      { name: "old", gid: 10_004 },
      { name: "lab", gid: 10_002 },
      { name: "nogroup", gid: 65_534 },
    ];
    expect(reportIds({ accounts, groups }, [ada])).to.deep.equal({
      retained: [{ name: "old", uid: 10_004 }],
      localIds: [10_001, 10_002],
    });
  });
});
