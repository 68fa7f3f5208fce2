import {
  clusterGroupObject,
  clusterUserObject,
  parseUidLedger,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { expect } from "chai";
import { assignUids, type AssignInput } from "../../src/users/assign.ts";
import { groupStatus, listGroups } from "../../src/users/groups.ts";

const lab = clusterGroupObject("lab", { quota: "9Mi" });
const listed = { name: "lab", gid: 10_000, revision: 2 };
const ada = { name: "ada", uid: 10_001, groups: ["lab"], revision: 2 };
const list = { version: 1 as const, revision: 2, accounts: [ada], groups: [listed] };

describe("groups: GIDs", () => {
  const ledger = (text: string) => ({ ledger: parseUidLedger(text.replaceAll(" ", "\n")) });
  const user = (name: string, uid?: number) => ({ users: [clusterUserObject(name, { uid })] });
  const existing = { groups: [{ ...lab, status: { gid: 10_000 } }] };
  const chosen = { groups: [clusterGroupObject("lab", { gid: 10_000 })] };
  const reports = new Map([["n-a", { retained: [{ name: "@lab", uid: 10_007 }] }]]);
  const cases: Record<string, [Partial<AssignInput>, string]> = {
    "avoid the IDs of removed users and groups": [ledger("ada:10000 @old:10001"), "lab=10002"],
    "return to the same name": [ledger("@lab:10005"), "lab=10005"],
    "return after the restore of an older snapshot": [{ reports }, "lab=10007"],
    "do not return if another name has had them": [{ reports, ...ledger("ada:10007") }, "lab=10000"],
    "stay if the ledger is lost": [{ ...existing, ...user("ada") }, "ada=10001 lab=10000"],
    "are not taken by spec.users": [{ ...existing, slurmUsers: [{ name: "x", uid: 10_000 }] }, "lab=10000"],
    "never become a UID": [{ groups: [], ...ledger("@lab:10000"), ...user("ada", 10_000) }, "UidConflict"],
    "are not given to a removed user's name": [ledger("lab:10000"), "NameConflict"],
    "can be chosen, before automatic IDs": [{ ...chosen, ...user("ada") }, "ada=10001 lab=10000"],
    "cannot be chosen from a removed user": [{ ...chosen, ...ledger("ada:10000") }, "GidConflict"],
    "cannot be chosen anew for the same name": [{ ...chosen, ...ledger("@lab:10005") }, "GidConflict"],
    "keep a user from taking the name": [{ ...existing, ...user("lab") }, "lab=10000 NameConflict"],
  };
  for (const [name, [input, expected]] of Object.entries(cases))
    it(name, () => {
      const base: AssignInput = { users: [], groups: [lab], slurmUsers: [], ledger: [], reports: new Map() };
      const { uids, gids, rejections, groupRejections } = assignUids({ ...base, ...input });
      const reasons = [...rejections, ...groupRejections].map(([, { reason }]) => reason);
      expect([...[...uids, ...gids].map((pair) => pair.join("=")), ...reasons].join(" ")).to.equal(expected);
    });
});

describe("groups: status", () => {
  it("waits for the nodes again only if the members change", () => {
    const gids = new Map([["lab", 10_000]]);
    const revisions = [[ada], []].map(
      (accounts) => listGroups(gids, { accounts, revision: 3 }, list)[0]?.revision,
    );
    expect(revisions).to.deep.equal([2, 3]);
  });

  const accounts = { observedRevision: 2, groups: {} };
  const folder = (report: object) => ({
    storage: { home: { state: "Shared" }, directories: { groups: [{ name: "lab", ...report }] } },
  });
  for (const [report, expected] of [
    [{}, "Applied "],
    [{ accounts: { ...accounts, observedRevision: 1 } }, "Pending waiting for n-a"],
    [{ accounts: { observedRevision: 2 } }, "Pending waiting for an upgrade of n-a"],
    [
      { accounts: { ...accounts, groups: { problems: [{ group: "lab", message: "x" }] } } },
      "GroupFailed n-a: x",
    ],
    [folder({}), "Pending waiting for /shared/lab"],
    [folder({ message: "taken" }), "FolderFailed /shared/lab: taken"],
    [folder({ usedBytes: 0 }), "Pending waiting for the quota of /shared/lab"],
    [folder({ usedBytes: 0, quotaBytes: 12 * 2 ** 20 }), "Applied "],
  ] as const)
    it(`is ${expected.trim()} for ${JSON.stringify(report)}`, () => {
      const status = { conditions: [{ type: "Ready", status: "True" }], accounts, ...report };
      const nodes = [{ metadata: { name: "n-a" }, status }] as unknown as ClusterNodeObject[];
      const { conditions } = groupStatus({ group: lab, list, rejection: undefined, nodes, nowIso: "" });
      expect(conditions?.map(({ reason, message }) => `${reason} ${message}`)).to.deep.equal([expected]);
    });
});
