import {
  clusterUserObject,
  SlurmTokenSpecSchema,
  SlurmUsers,
  StoredAccountList,
  storedAccountList,
  UserName,
  userNameOf,
  userNamespace,
  userServiceAccountName,
  type AccountList,
} from "@cluster-os/api";
import { ClusterConfigFile } from "@cluster-os/config";
import { expect } from "chai";

const isValid = (name: string): boolean => UserName.safeParse(name).success;

function extensionsOf(start: string, length: number): string[] {
  return [start, ...[...(length > 0 ? "b._-" : "")].flatMap((one) => extensionsOf(start + one, length - 1))];
}

describe("login names with dots", () => {
  it("are accepted alike for a user, in the config file and for a SLURM token", () => {
    const valid = ["ada.lovelace", "j.r.r.tolkien", "anne-marie.o_neil", `a.${"b".repeat(29)}`];
    const names = [...valid, ".ada", "ada.", "..", "Ada.Lovelace", "a./b", `a.${"b".repeat(30)}`];
    for (const accepts of [
      isValid,
      (name: string) => ClusterConfigFile.safeParse({ users: [{ name }] }).success,
      (user: string) => SlurmTokenSpecSchema.safeParse({ user }).success,
    ])
      expect(names.filter(accepts)).to.deep.equal(valid);
  });

  it("stay out of SlurmCluster.spec.users, which older nodes read", () => {
    expect(() => SlurmUsers.parse([{ name: "ada.lovelace", uid: 2000 }])).to.throw("cluster-os user add");
  });

  it("leave the derived names of other users as they were released", () => {
    const names = ["ada-lovelace", "a_b", "ada.lovelace"];
    expect(names.map((name) => [userServiceAccountName(name), userNamespace(name)])).to.deep.equal([
      ["ada-lovelace", "user-ada-lovelace"],
      ["a-b.648fa9", "user-a-b-648fa9"],
      ["ada.lovelace", "user--ada-lovelace"],
    ]);
  });

  it("get valid object names and namespaces that no other name has", () => {
    const plain = [...extensionsOf("a", 4), `a-b.${"c".repeat(27)}`].filter(isValid);
    const names = [...new Set([...plain, ...plain.map(userServiceAccountName)])].filter(isValid);
    expect(names.map((name) => userNameOf(clusterUserObject(name, {})))).to.deep.equal(names);
    const [objects, namespaces] = [names.map(userServiceAccountName), names.map(userNamespace)];
    for (const derived of [objects, namespaces]) expect(new Set(derived).size).to.equal(names.length);
    for (const label of [...objects.flatMap((name) => name.split(".")), ...namespaces])
      expect(label).to.match(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/);
  });

  it("are stored apart from the accounts that older nodes read", () => {
    const dotted = { name: "ada.lovelace", uid: 10_000, revision: 1 };
    const plain = { name: "grace", uid: 10_001, revision: 1 };
    const list: AccountList = { version: 1, revision: 1, accounts: [dotted, plain] };
    expect(storedAccountList(list)).to.deep.equal({ ...list, accounts: [plain], dottedAccounts: [dotted] });
    expect(StoredAccountList.parse(storedAccountList(list))).to.deep.equal(list);
  });
});
