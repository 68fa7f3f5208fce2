import {
  clusterUserObject,
  findCondition,
  formatUidLedger,
  parseUidLedger,
  USER_SOURCES,
  type AccountsNodeStatus,
  type ClusterNodeObject,
  type ClusterUserObject,
  type ClusterUserSpec,
} from "@cluster-os/api";
import { expect } from "chai";
import { MAX_LIST_BYTES, renderAccountList, type ListInput } from "../../src/users/account-list.ts";
import { assignUids, type AssignInput } from "../../src/users/assign.ts";
import { lastSlurmUsers, planSlurmUsers } from "../../src/users/slurm-users.ts";
import { userStatus } from "../../src/users/status.ts";

const user = (name: string, spec: ClusterUserSpec = {}, uid?: number): ClusterUserObject => ({
  ...clusterUserObject(name, spec),
  ...(uid !== undefined && { status: { uid } }),
});
const copy = (name: string, spec: ClusterUserSpec = {}) =>
  clusterUserObject(name, spec, USER_SOURCES.slurmCluster);
const reporting = (report: AccountsNodeStatus) => new Map([["n-a", report]]);
const assign = (input: Partial<AssignInput>) =>
  assignUids({ users: [], slurmUsers: [], ledger: [], reports: new Map(), ...input });

describe("users: UIDs", () => {
  const old = [{ name: "old", uid: 10_000 }];
  const cases: Record<string, [Partial<AssignInput>, Record<string, number>, RegExp?]> = {
    "start at 10000": [{ users: [user("bob"), user("ada")] }, { ada: 10_000, bob: 10_001 }],
    "are not reused after a removal": [{ users: [user("ada")], ledger: old }, { ada: 10_001 }],
    "are not reused after a restore": [
      { users: [user("ada")], reports: reporting({ retained: old }) },
      { ada: 10_001 },
    ],
    "return to a user who is added again": [
      { users: [user("ada"), user("old")], ledger: old },
      { old: 10_000, ada: 10_001 },
    ],
    "return after a restore": [
      { users: [user("old")], reports: reporting({ retained: [{ name: "old", uid: 10_005 }] }) },
      { old: 10_005 },
    ],
    "stay if the ledger is lost": [
      { users: [user("ada"), user("bob", {}, 10_000)] },
      { bob: 10_000, ada: 10_001 },
    ],
    "avoid local, requested and SLURM's UIDs": [
      {
        users: [user("ada"), user("eve", { uid: 10_001 })],
        slurmUsers: [{ name: "mysql", uid: 10_002 }],
        reports: reporting({ localIds: [10_000] }),
      },
      { ada: 10_003, eve: 10_001, mysql: 10_002 },
    ],
    "follow an edit of spec.users": [
      {
        users: [{ ...copy("old"), status: { uid: 10_000 } }],
        slurmUsers: [{ name: "old", uid: 2000 }],
        ledger: old,
      },
      { old: 2000 },
    ],
    "are not taken from a current user": [
      { users: [user("ada", { uid: 2000 }), user("bob", {}, 2000)] },
      { bob: 2000 },
      /UidConflict uid 2000 belongs to the user bob/,
    ],
    "are not taken by spec.users": [
      { users: [copy("ada"), user("bob", {}, 2000)], slurmUsers: [{ name: "ada", uid: 2000 }] },
      { bob: 2000 },
      /UidConflict/,
    ],
    "are not taken from a removed user": [
      { users: [user("ada", { uid: 10_000 })], ledger: old },
      {},
      /belonged to the user old/,
    ],
    "do not change while a node has the old account": [
      { users: [user("old", { uid: 3000 })], ledger: old, reports: reporting({ retained: old }) },
      {},
      /uid 10000 on n-a/,
    ],
    "can change once no node has it": [{ users: [user("old", { uid: 3000 })], ledger: old }, { old: 3000 }],
    "go to one object per login name": [
      { users: [user("ada", { loginName: "bob" }), user("bob", {}, 2000)] },
      { bob: 2000 },
      /NameConflict/,
    ],
    "are not given to a reserved name": [{ users: [user("ceph")] }, {}, /InvalidSpec/],
    "can run out": [
      {
        users: [user("ada")],
        ledger: Array.from({ length: 50_000 }, (_, at) => ({ name: `u${at}`, uid: 10_000 + at })),
      },
      {},
      /NoUidLeft/,
    ],
  };
  for (const [name, [input, expected, rejection = /^$/]] of Object.entries(cases)) {
    it(name, () => {
      const { uids, rejections, ledger } = assign(input);
      expect(Object.fromEntries(uids)).to.deep.equal(expected);
      expect([...rejections.values()].map(({ reason, message }) => `${reason} ${message}`).join()).to.match(
        rejection,
      );
      expect(ledger.length).to.be.at.least(input.ledger?.length ?? 0);
      const again = assign({ ...input, ledger: parseUidLedger(formatUidLedger(ledger)) });
      expect(Object.fromEntries(again.uids)).to.deep.equal(expected);
      expect(formatUidLedger(again.ledger)).to.equal(formatUidLedger(ledger));
    });
  }

  it("are not assigned from a damaged ledger", () => {
    expect(() => parseUidLedger("ada:10000\nbob 10001\n")).to.throw("line 2");
  });
});

describe("users: the list of accounts", () => {
  const render = (users: readonly ClusterUserObject[], more: Partial<ListInput> = {}) =>
    renderAccountList({
      assignment: assign({ users }),
      slurmUsers: [],
      passwords: new Map(),
      previous: undefined,
      observedRevision: 0,
      ...more,
    });

  it("gives a new revision only to what changed, above any that a node has seen", () => {
    const previous = render([user("ada"), user("bob")]).list;
    expect(render([user("ada"), user("bob")], { previous }).list).to.equal(previous);
    const { list } = render([user("ada"), user("bob", { admin: true })], { previous, observedRevision: 8 });
    expect([list.revision, ...list.accounts.map(({ revision }) => revision)]).to.deep.equal([9, 1, 9]);
  });

  it("leaves out a password that is not a hash", () => {
    const { list, problems } = render([user("ada")], { passwords: new Map([["ada", "secret\nroot:x"]]) });
    expect(list.accounts).to.deep.equal([{ name: "ada", uid: 10_000, revision: 1 }]);
    expect(problems.get("ada")?.reason).to.equal("InvalidPassword");
  });

  it("rejects only the users that do not fit", () => {
    const sshKeys = Array.from({ length: 16 }, (_, at) => `ssh-rsa ${"A".repeat(2000)} ${at}`);
    const { list, problems } = render(Array.from({ length: 40 }, (_, at) => user(`u${at}`, { sshKeys })));
    expect(JSON.stringify(list.accounts).length).to.be.within(MAX_LIST_BYTES * 0.9, MAX_LIST_BYTES);
    expect(list.accounts.length + problems.size).to.equal(40);
  });
});

describe("users: SlurmCluster.spec.users", () => {
  it("creates, updates and removes only its own ClusterUsers", () => {
    const entries = ["new_one", "mysql", "edited", "own"].map((name, at) => ({ name, uid: 2000 + at }));
    const users = [
      copy("edited", { fullName: "A", admin: true }),
      copy("gone"),
      user("own", { fullName: "B" }),
      user("other"),
    ];
    expect(planSlurmUsers(entries, users)).to.deep.equal({
      create: [copy("new_one")],
      update: [copy("edited", { admin: true })],
      remove: [copy("gone")],
    });
  });

  it("keeps its users while the SlurmCluster is missing", () => {
    const accounts = ["mysql", "deleted"].map((name, at) => ({
      name,
      uid: 3000 + at,
      isFromSlurmCluster: true,
      revision: 1,
    }));
    const kept = lastSlurmUsers([{ ...copy("ada"), status: { uid: 2000 } }, user("own", {}, 2001)], {
      version: 1,
      revision: 1,
      accounts,
    });
    expect(kept.map(({ name, uid }) => `${name}:${uid}`)).to.deep.equal(["ada:2000", "mysql:3000"]);
  });
});

describe("users: status", () => {
  const node = (accounts?: AccountsNodeStatus, ready = "True", storage?: unknown) =>
    ({
      metadata: { name: "n-a" },
      status: { accounts, storage, conditions: [{ type: "Ready", status: ready }] },
    }) as ClusterNodeObject;
  const applied = { observedRevision: 5 };
  const home = { state: "Shared" };
  const statusOf = (nodes: readonly ClusterNodeObject[], one = user("ada")) =>
    userStatus({
      user: one,
      account: { ...one.spec, name: "ada", uid: 10_000, revision: 5 },
      rejection: undefined,
      nodes,
      nowIso: "2026-01-01T00:00:00Z",
    });
  const cases: Record<string, [string, ClusterNodeObject[], ClusterUserObject?]> = {
    "a node that is down": ["Applied", [node(applied), node({}, "False")]],
    "no node": ["Pending", []],
    "a node that is behind": ["Pending", [node(applied), node({ observedRevision: 4 })]],
    "an older node-agent": ["Pending", [node(applied), node()]],
    "an older node-agent and a user of spec.users": ["Applied", [node()], copy("ada")],
    "a conflict": ["AccountFailed", [node({ ...applied, problems: [{ user: "ada", message: "m" }] })]],
    "another user's conflict": ["Applied", [node({ ...applied, problems: [{ user: "bob", message: "m" }] })]],
    "a disabled user": ["Disabled", [node(applied)], user("ada", { disabled: true })],
    "a shared home that does not exist yet": ["Pending", [node(applied, "True", { home })]],
  };
  for (const [name, [reason, nodes, one]] of Object.entries(cases)) {
    it(`is ${reason} with ${name}`, () => {
      const status = reason === "Applied" ? "True" : "False";
      expect(findCondition(statusOf(nodes, one).conditions, "Ready")).to.include({ reason, status });
    });
  }

  it("remembers that an enabled user was disabled", () => {
    const disabled = { ...user("ada", { disabled: true }), metadata: { name: "ada", generation: 2 } };
    const enabled = { ...user("ada"), status: statusOf([], disabled) };
    expect(statusOf([], enabled).disabledGeneration).to.equal(2);
    expect(statusOf([])).not.to.have.property("disabledGeneration");
  });

  it("shows the size of the shared home", () => {
    const directories = { observedAt: "2026-01-01T00:00:00Z", homes: [{ name: "ada", usedBytes: 1536 }] };
    expect(statusOf([node(applied, "True", { home, directories })])).to.include({
      uid: 10_000,
      homeUsage: "1.5Ki",
    });
  });
});
