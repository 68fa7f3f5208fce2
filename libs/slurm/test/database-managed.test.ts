import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SLURM_CLUSTER_DEFAULTS } from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { renderManagedDatabaseConfig, withManagedDatabase } from "../src/database-managed.ts";
import { emptyAccountingCache, managedClusterId } from "../src/database-state.ts";
import { withMail } from "../src/mail.ts";
import { renderConfig } from "../src/render.ts";
import { findTree } from "./tree.ts";

const SCRIPT = join(import.meta.dirname, "database-managed.sh");
const ID = managedClusterId("cluster");
const INPUTS: Record<string, Readonly<Record<string, string | Uint8Array>>> = {
  first: withManagedDatabase(withMail(renderConfig("default", {}, []), SLURM_CLUSTER_DEFAULTS)).files,
  state: { ...emptyAccountingCache(), clustername: `cluster|${ID}` },
  database: {
    "slurmdbd.conf": renderManagedDatabaseConfig("munge", "cluster"),
    "managed.env": `MANAGED_CLUSTER=cluster\nMANAGED_CLUSTER_ID=${ID}\n`,
  },
};

describe("the managed database, with the real SLURM and MariaDB", function () {
  this.timeout(500_000);
  let directory: string;
  const result = (name: string): Promise<string> => readFile(join(directory, "seen", name), "utf8");

  before(async function () {
    directory = await mkdtemp(join(tmpdir(), "managed-database-"));
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    for (const [name, files] of Object.entries(INPUTS)) {
      await mkdir(join(directory, name));
      for (const [file, content] of Object.entries(files))
        await writeFile(join(directory, name, file), content);
    }
    await execa(SCRIPT, [found.tree, directory], { timeout: 490_000, killSignal: "SIGKILL" });
  });

  after(() => rm(directory, { recursive: true, force: true }));

  it("records a job that ran before the database existed, despite two interrupted setups", async () => {
    expect(await result("records")).to.match(/^ada\|\w*\|FAILED\|3:0\n/);
  });

  it("changes nothing without the lock, and holds it while MariaDB runs", async () => {
    expect(await result("locked")).to.equal("data.new\nlock\n");
    expect(await result("lock")).to.equal("held\n");
  });

  it("starts no process and commits nothing in most iterations while idle", async () => {
    expect(await result("cost-after"))
      .to.equal(await result("cost-before"))
      .and.match(/^\d+\ntime\n\d{4}-/);
  });

  it("gives a new user an account", async () => {
    expect(await result("records")).to.include("bob.kahn|users|FAILED|4:0\n");
  });

  it("runs jobs and restarts slurmctld while MariaDB hangs, and records the jobs afterwards", async () => {
    expect(await result("records")).to.include("ada|users|FAILED|5:0\nada|users|FAILED|6:0\n");
  });

  it("recovers when a user is added while slurmctld restarts", async () => {
    expect(await result("added-during-restart")).to.match(/users +nobody/);
  });

  it("reports each user's CPU minutes", async () => {
    expect(await result("sreport")).to.equal("ada|2\nbob.kahn|1\n");
  });

  it("supports seff", async () => {
    expect(await result("seff"))
      .to.include("User/Group: bob.kahn/bob.kahn\nState: FAILED (exit code 4)\n")
      .and.match(/Memory Efficiency: [\d.]+% of 100\.00 MB/);
  });

  it("warns about the missing relay only if a job requests mail", async () => {
    expect(await result("with-mail")).to.include("sbatch: no mail will be sent");
    expect(await result("without-mail")).to.equal("");
  });
});
