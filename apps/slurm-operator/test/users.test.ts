import { clusterUserObject, type ClusterUserSpec } from "@cluster-os/api";
import { expect } from "chai";
import { tokenUsers } from "../src/plan/users.ts";

const user = (name: string, uid: number, spec: ClusterUserSpec = {}) => ({
  ...clusterUserObject(name, spec),
  status: { uid },
});
const ADA = { name: "ada", uid: 2000 };

describe("tokenUsers", () => {
  it("adds enabled ClusterUsers by login name, without duplicates", () => {
    expect(tokenUsers([ADA], [user("ada", 2000), user("bo_b", 10_000)])).to.deep.equal([
      ADA,
      { name: "bo_b", uid: 10_000 },
    ]);
  });

  it("leaves out a ClusterUser without an account, but keeps the SlurmCluster's user of that name", () => {
    expect(tokenUsers([ADA], [clusterUserObject("ada", {}), clusterUserObject("bob", {})])).to.deep.equal([
      ADA,
    ]);
  });

  it("leaves out a disabled user, even one that the SlurmCluster lists", () => {
    expect(tokenUsers([ADA], [user("ada", 2000, { disabled: true })])).to.deep.equal([]);
  });
});
