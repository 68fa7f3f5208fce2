import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  parseJobs,
  parseNodes,
  planDuplicateJobs,
  rejectionReasonOf,
  renderConfig,
  trialFiles,
} from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { MIXED, RICH } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const SCRIPT = join(import.meta.dirname, "slurmctld.sh");

describe("the real slurmctld", function () {
  this.timeout(240_000);
  let directory: string | undefined;
  const result = (name: string): Promise<string> => readFile(join(directory ?? "", "seen", name), "utf8");

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurmctld-"));
    // The full spec without the database, which this sandbox lacks. It uses munge, like `first`.
    const { database: _, ...second } = {
      ...RICH,
      auth: "munge",
      clusterName: "cluster",
      rest: { enabled: false },
    };
    const configurations = {
      first: {},
      second,
      database: { ...second, database: RICH.database },
      bad: { extraConfiguration: [{ name: "SchedulerType", value: "sched/nonsense" }] },
    };
    for (const [name, spec] of Object.entries(configurations)) {
      await mkdir(join(directory, name));
      const { files } = renderConfig("default", spec, MIXED);
      for (const [file, text] of Object.entries(name === "database" ? trialFiles(files) : files))
        await writeFile(join(directory, name, file), text);
    }
    // The script is PID 1 of its namespace, so it ignores any signal weaker than SIGKILL.
    await execa(SCRIPT, [found.tree, directory], { timeout: 200_000, killSignal: "SIGKILL" });
  });

  after(async () => {
    if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  });

  it("reads the rendered configuration without unexpected errors", async () => {
    const errors = (await result("slurmctld.log")).split("\n").filter((line) => /error|fatal/.test(line));
    // Expected errors: a first start without mail or accounting, topology nodes that have not registered, and a busy test host.
    const known =
      /MailProg|Job accounting information gathered|_find_node_record|state (save )?file|High latency/;
    expect(errors.filter((line) => !known.test(line))).to.deep.equal([]);
  });

  it("has the parameters that were rendered", async () => {
    const config = await result("config");
    for (const [name, value] of [
      ["AuthType", "auth/munge"],
      ["ClusterName", "cluster"],
      ["GresTypes", "gpu,withheld"],
      ["MaxNodeCount", "4096"],
      ["MpiDefault", "pmix"],
      ["SlurmctldParameters", "enable_configless"],
    ])
      expect(config).to.match(new RegExp(`^${name}\\s+= ${value}$`, "m"));
  });

  it("registers a dynamic node, and adds it to a new partition by its feature", async () => {
    expect(await result("partitions"))
      .to.match(/PartitionName=all .*Nodes=n-a/)
      .and.not.contain("PartitionName=gpu");
    expect(await result("partitions-after")).to.match(/PartitionName=gpu .*Nodes=n-a /);
  });

  it("loads a new configuration without a restart, and retains its jobs", async () => {
    expect((await result("process")).trim()).to.equal("same");
    expect(await result("states-after"))
      .to.contain("RUNNING")
      .and.contain("PENDING");
  });

  it("reports its jobs in the requested format", async () => {
    const { counts, running } = parseJobs(await result("jobs.txt"));
    expect(counts).to.deep.equal({ running: 1, pending: 1 });
    expect(running[0]?.startedAt).to.be.within(Date.now() / 1000 - 600, Date.now() / 1000);
  });

  it("rejects an invalid configuration in a trial run, with an error message", async () => {
    const output = await result("tried-bad");
    expect(output).to.contain("ended with 3\n");
    expect(rejectionReasonOf(output.replace(/ended with.*\n$/, "")))
      .to.match(/^error: Couldn't find the specified plugin name for sched\/nonsense/)
      .and.match(/fatal: Failed to initialize the various schedulers$/);
  });

  it("passes a trial run without access to its database", async () => {
    expect(await result("tried-database")).to.match(/ended with 0\n$/);
  });

  it("rejects a GPU job clearly if there is no GPU", async () => {
    expect(await result("gpu")).to.contain("Requested node configuration is not available");
  });

  it("gives a job the default memory per CPU of the smallest node, and rejects a job that exceeds its node", async () => {
    expect(await result("job")).to.match(/ ReqTRES=cpu=1,mem=1792M,/);
    expect(await result("memory")).to.contain("Memory specification can not be satisfied");
  });

  it("drains the node and holds the job after a duplicate start, for which a recovery is planned", async () => {
    const nodes = parseNodes(await result("nodes-refused.json"));
    const queue = parseJobs(await result("jobs-refused.txt"));
    expect(planDuplicateJobs(nodes, queue, []).map(({ kind }) => kind)).to.deep.equal(["release", "resume"]);
  });

  it("does not reuse the ID of an unsaved job after a kill", async () => {
    const [last, next] = await Promise.all(
      ["last-id", "next-id"].map(async (name) => Number(await result(name))),
    );
    const ids = (await result("ids")).trim().split("\n").map(Number);
    expect(ids).to.include(next).and.not.include(last);
    expect(next).to.equal(2000);
  });

  it("does not reuse IDs after a kill during a save, and failed starts consume no more IDs", async () => {
    expect(await result("failed")).to.match(/(Failed to initialize the various schedulers[^]*){3}/);
    expect((await result("ids-after")).trim().split(/\s+/)).to.deep.equal(["4000", "4000", "4000"]);
  });

  it("still serves the completed jobs to nodes, but not to pods", async () => {
    expect(await result("completions-node")).to.match(/^JobId=2 UserId=root\(0\) .*JobState=CANCELLED/m);
    expect(await result("completions-pod")).to.equal("");
  });
});
