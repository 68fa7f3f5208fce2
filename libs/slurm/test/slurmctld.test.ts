import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseJobs, parseNodes, planRepeats, refusalOf, renderConfig, trialFiles } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { MIXED, RICH } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const SCRIPT = join(import.meta.dirname, "slurmctld.sh");

describe("the real slurmctld", function () {
  this.timeout(240_000);
  let folder: string | undefined;
  const seen = (name: string): Promise<string> => readFile(join(folder ?? "", "seen", name), "utf8");

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    folder = await mkdtemp(join(tmpdir(), "slurmctld-"));
    // As rich as can be without a database: there is none here. Its signer needs no munge, which `first` shows.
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
      await mkdir(join(folder, name));
      const { files } = renderConfig("default", spec, MIXED);
      for (const [file, text] of Object.entries(name === "database" ? trialFiles(files) : files))
        await writeFile(join(folder, name, file), text);
    }
    // As the first process of its namespace it would not hear anything softer.
    await execa(SCRIPT, [found.tree, folder], { timeout: 200_000, killSignal: "SIGKILL" });
  });

  after(async () => {
    if (folder !== undefined) await rm(folder, { recursive: true, force: true });
  });

  it("reads what is rendered without an error of its own", async () => {
    const errors = (await seen("slurmctld.log")).split("\n").filter((line) => /error|fatal/.test(line));
    // Its first start, without mail and accounts; the machines of the topology are not there yet; and this machine has other work.
    const known =
      /MailProg|Job accounting information gathered|_find_node_record|state (save )?file|High latency/;
    expect(errors.filter((line) => !known.test(line))).to.deep.equal([]);
  });

  it("has the parameters that were rendered", async () => {
    const config = await seen("config");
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

  it("a node without a line registers, and is of the partition by its feature once there is one", async () => {
    expect(await seen("partitions"))
      .to.match(/PartitionName=all .*Nodes=n-a/)
      .and.not.contain("PartitionName=gpu");
    expect(await seen("partitions-after")).to.match(/PartitionName=gpu .*Nodes=n-a /);
  });

  it("another configuration is taken by the same process, and jobs stay", async () => {
    expect((await seen("process")).trim()).to.equal("same");
    expect(await seen("states-after"))
      .to.contain("RUNNING")
      .and.contain("PENDING");
  });

  it("tells of its jobs as it is asked for them", async () => {
    const { counts, running } = parseJobs(await seen("jobs.txt"));
    expect(counts).to.deep.equal({ running: 1, pending: 1 });
    expect(running[0]?.startedAt).to.be.within(Date.now() / 1000 - 600, Date.now() / 1000);
  });

  it("refuses in a trial what it cannot run with, in words", async () => {
    const said = await seen("tried-bad");
    expect(said).to.contain("ended with 3\n");
    expect(refusalOf(said.replace(/ended with.*\n$/, "")))
      .to.match(/^error: Couldn't find the specified plugin name for sched\/nonsense/)
      .and.match(/fatal: Failed to initialize the various schedulers$/);
  });

  it("runs in a trial though its database cannot be reached from there", async () => {
    expect(await seen("tried-database")).to.match(/ended with 0\n$/);
  });

  it("says clearly that there is no GPU", async () => {
    expect(await seen("gpu")).to.contain("Requested node configuration is not available");
  });

  it("counts memory: a job has its processor's part of the smallest machine, and none has more than its machine", async () => {
    expect(await seen("job")).to.match(/ ReqTRES=cpu=1,mem=1792M,/);
    expect(await seen("memory")).to.contain("Memory specification can not be satisfied");
  });

  it("that went on from before a start drains the node and holds the job, and is told how to go on", async () => {
    const nodes = parseNodes(await seen("nodes-refused.json"));
    const queue = parseJobs(await seen("jobs-refused.txt"));
    expect(planRepeats(nodes, queue, []).map(({ kind }) => kind)).to.deep.equal(["release", "resume"]);
  });

  it("that was killed gives the id of a job that it lost to no other", async () => {
    const [last, next] = await Promise.all(
      ["last-id", "next-id"].map(async (name) => Number(await seen(name))),
    );
    const ids = (await seen("ids")).trim().split("\n").map(Number);
    expect(ids).to.include(next).and.not.include(last);
    expect(next).to.equal(2000);
  });

  it("nor does one that was killed while it replaced its file of jobs; and starts that fail use up no more ids", async () => {
    expect(await seen("failed")).to.match(/(Failed to initialize the various schedulers[^]*){3}/);
    expect((await seen("ids-after")).trim().split(/\s+/)).to.deep.equal(["4000", "4000", "4000"]);
  });

  it("after which every machine still hears which jobs have ended, and no pod does", async () => {
    expect(await seen("told-machine")).to.match(/^JobId=2 UserId=root\(0\) .*JobState=CANCELLED/m);
    expect(await seen("told-pod")).to.equal("");
  });
});
