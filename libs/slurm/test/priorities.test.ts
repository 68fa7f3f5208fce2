import { SlurmClusterSpecSchema, type SlurmConfig } from "@cluster-os/api";
import { expect } from "chai";
import { renderManagedDatabaseConfig, withManagedDatabase } from "../src/database-managed.ts";
import { hasRootAccount, managedClusterId, rootAccountCache } from "../src/database-state.ts";
import { parameterIn } from "../src/extend.ts";
import { withMail } from "../src/mail.ts";
import { usesFairShare, withPriorities } from "../src/priorities.ts";
import { renderConfig } from "../src/render.ts";
import { withUserLimits } from "../src/user-limits.ts";
import { runBefore } from "./queue.ts";

function pooled(change: object = {}): SlurmConfig {
  const spec = SlurmClusterSpecSchema.parse({ sharing: "Pool", ...change });
  return withUserLimits(withMail(renderConfig("default", spec, []), spec), spec);
}

const managed = (change?: object): SlurmConfig["files"] =>
  withPriorities(withManagedDatabase(pooled(change))).files;
const setting = (name: string, value: string): object => ({ extraConfiguration: [{ name, value }] });

describe("withPriorities", () => {
  it("changes nothing with fixed sharing or with priority/basic", () => {
    for (const change of [{ sharing: "Fixed" }, setting("PriorityType", "priority/basic")])
      expect(managed(change)).to.deep.equal(withManagedDatabase(pooled(change)).files);
  });

  it("uses fair share with either database, unless the site turns it off", () => {
    expect(usesFairShare(managed())).to.equal(true);
    expect(usesFairShare(withPriorities(pooled({ database: { host: "db" } })).files)).to.equal(true);
    expect(usesFairShare(withPriorities(pooled()).files)).to.equal(false);
    expect(
      managed(setting("priorityweightfairshare", "0"))["slurm.conf"]?.match(/fairshare=.*/gi),
    ).to.deep.equal(["fairshare=0"]);
  });

  it("keeps a site's own submission plugins", () => {
    expect(parameterIn(managed(setting("JobSubmitPlugins", "throttle")), "JobSubmitPlugins")).to.equal(
      "throttle",
    );
  });
});

describe("the default time limit", () => {
  const defaultOf = (partition: object, sharing = "Pool"): string | undefined =>
    /DefaultTime=(\S+)/.exec(
      pooled({ sharing, partitions: [{ name: "all", ...partition }] }).files["slurm.conf"] ?? "",
    )?.[1];

  it("is one day if the partition allows more", () => {
    for (const maxTime of [
      "UNLIMITED",
      "1441",
      "1440:01",
      "24:00:01",
      "1-1",
      "0-25",
      "1-00:01",
      "1-00:00:01",
    ])
      expect(defaultOf({ maxTime }), maxTime).to.equal("1-00:00:00");
  });

  it("is left to SLURM, which uses the maximum, if the partition allows no more", () => {
    for (const maxTime of ["90", "1440", "48:00", "23:59:59", "0-23:59", "1-0"])
      expect(defaultOf({ maxTime }), maxTime).to.equal(undefined);
  });

  it("yields to the partition's own, and does not apply with fixed sharing", () => {
    expect(defaultOf({ defaultTime: "UNLIMITED" })).to.equal("UNLIMITED");
    expect(defaultOf({}, "Fixed")).to.equal(undefined);
  });
});

describe("the queue of a new cluster, with the real SLURM and MariaDB", () => {
  const id = managedClusterId("cluster");
  const result = runBefore("priorities.sh", {
    first: withPriorities(pooled()).files,
    managed: managed({ userLimits: [{ name: "bob", jobs: 1 }] }),
    state: { assoc_mgr_state: rootAccountCache(), clustername: `cluster|${id}` },
    database: {
      "slurmdbd.conf": renderManagedDatabaseConfig("munge", "cluster"),
      "managed.env": `MANAGED_CLUSTER=cluster\nMANAGED_CLUSTER_ID=${id}\nTIMEOUT_SCALE=3\n`,
    },
  });

  it("starts a colleague's job next, before any usage is known", async () => {
    expect(await result("colleague")).to.equal("grace1 ada2 ada3 ada4 ada5 ada6");
  });

  it("puts up to three notebooks and interactive jobs of a user first", async () => {
    expect(await result("interactive")).to.equal(
      "jupyter pod-loan@n-a srun1 root1 ada2 ada3 ada4 ada5 ada6 srun2",
    );
  });

  it("gives a job one day", async () => {
    expect(await result("time-limit")).to.equal("1-00:00:00");
  });

  it("prefers the user who has used less, and shows it in sprio", async () => {
    expect(await result("by-usage")).to.equal("light heavy");
    expect(await result("sprio")).to.match(/grace +[1-9]\d{4}/);
  });

  it("saves the root account only once it has had a database", async () => {
    expect(hasRootAccount(Buffer.from(await result("cache-without-database"), "base64"))).to.equal(false);
    expect(hasRootAccount(Buffer.from(await result("cache-with-database"), "base64"))).to.equal(true);
  });

  it("runs everyone's jobs after a restart without the database, also those of a new user", async () => {
    expect(await result("after-failover")).to.equal("ada\nbob\nroot");
  });
});
