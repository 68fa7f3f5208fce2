import { expect } from "chai";
import { renderManagedDatabaseConfig, withManagedDatabase } from "../src/database-managed.ts";
import { emptyAccountingCache, managedClusterId } from "../src/database-state.ts";
import { renderConfig } from "../src/render.ts";
import { runBefore } from "./queue.ts";

describe("groups, with the real SLURM and MariaDB", () => {
  const id = managedClusterId("cluster");
  const result = runBefore("groups.sh", {
    first: withManagedDatabase(renderConfig("default", {}, [])).files,
    state: { ...emptyAccountingCache(), clustername: `cluster|${id}` },
    database: {
      "slurmdbd.conf": renderManagedDatabaseConfig("munge", "cluster"),
      "managed.env": `MANAGED_CLUSTER=cluster\nMANAGED_CLUSTER_ID=${id}\nTIMEOUT_SCALE=3\n`,
    },
  });
  const lasting = ["manual|ada|", "manual|grace|", "manual||root", "physics||users"];

  it("gives a managed group an account with its members, and a local group none", async () => {
    expect((await result("before")).split("\n")).to.have.members([
      ...lasting,
      "physics|ada|",
      "physics|ada.lovelace|",
    ]);
  });

  it("gives the group and the account only to the jobs of current members", async () => {
    expect(await result("member")).to.equal("physics: ada.lovelace cluster-os-users physics");
    expect(await result("outsider")).to.equal("users: grace cluster-os-users");
    expect(await result("former")).to.equal("users: ada.lovelace cluster-os-users");
  });

  it("removes former members, but no user from an administrator's account", async () => {
    expect((await result("after")).split("\n")).to.have.members(lasting);
  });
});
