import { expect } from "chai";
import { mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, type Logger } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { MemoryNetwork, slurmReadingOrder } from "../src/index.ts";
import { NotLeadingError, openDirectoryStore, openReplica, type Replica } from "../src/drivers/index.ts";
import { save, scriptOf, submit } from "./support/slurm-writer.ts";

const SET = ["a", "b", "c"];
const TIMEOUT_MS = 60_000;

/** Three replicas with real directories, in one process. */
class Nodes implements AsyncDisposable {
  readonly root: string;
  readonly network = new MemoryNetwork();
  readonly replicas = new Map<string, Replica>();
  readonly logger: Logger;

  constructor(root: string, logger: Logger) {
    this.root = root;
    this.logger = logger;
  }

  static async open(logger = silentLogger): Promise<Nodes> {
    const nodes = new Nodes(await mkdtemp(join(tmpdir(), "cluster-os-replica-")), logger);
    for (const id of SET) await nodes.start(id);
    return nodes;
  }

  state(id: string): string {
    return join(this.root, id, "state");
  }

  of(id: string): Replica {
    return this.replicas.get(id) as Replica;
  }

  async start(id: string): Promise<void> {
    await mkdir(this.state(id), { recursive: true });
    const replica = openReplica({
      self: id,
      name: "slurmctld",
      directory: this.state(id),
      order: slurmReadingOrder,
      store: await openDirectoryStore({ folder: join(this.root, id, "store"), name: "slurmctld" }),
      transport: this.network.join(id),
      logger: this.logger,
    });
    this.replicas.set(id, replica);
  }

  lead(id: string, epoch: number, mayFound = false) {
    return this.of(id).lead({ epoch, replicas: SET, mayFound }, AbortSignal.timeout(TIMEOUT_MS));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const replica of this.replicas.values()) await replica[Symbol.asyncDispose]();
    await rm(this.root, { recursive: true });
  }
}

describe("a replica", function () {
  this.timeout(2 * TIMEOUT_MS);
  const signal = (): AbortSignal => AbortSignal.timeout(TIMEOUT_MS);

  it("hands over flushed data and deposes the old leader", async () => {
    await using nodes = await Nodes.open();
    const first = await nodes.lead("a", 1, true);
    for (let job = 1; job <= 5; job += 1) submit(nodes.state("a"), job, 1);
    await nodes.of("a").flush(signal());
    await nodes.lead("b", 2);
    expect(await readFile(join(nodes.state("b"), "job_state"), "utf8")).to.equal("[1,2,3,4,5]");
    expect(first.signal.aborted).to.equal(true);
    expect(first.signal.reason).to.be.instanceOf(NotLeadingError);
  });

  it("cancels a release when it leads the same epoch again", async () => {
    await using nodes = await Nodes.open();
    const first = await nodes.lead("a", 1, true);
    nodes.of("a").release();
    expect(nodes.of("a").status().isReleased).to.equal(true);
    await nodes.lead("a", 1);
    expect(nodes.of("a").status()).to.not.have.property("isReleased");
    expect(first.signal.aborted).to.equal(false);
  });

  it("detects changes without a flush", async () => {
    await using nodes = await Nodes.open();
    await nodes.lead("a", 1, true);
    const before = nodes.of("b").report().position?.sequence ?? 0;
    save(nodes.state("a"), "job_state", "changed");
    const isReplicated = () => (nodes.of("b").report().position?.sequence ?? 0) > before;
    await waitFor(isReplicated, { what: "the change on a follower", timeoutMs: TIMEOUT_MS });
  });

  it("retains the local directory when it resumes its epoch", async () => {
    await using nodes = await Nodes.open();
    await nodes.lead("a", 1, true);
    await nodes.of("a")[Symbol.asyncDispose]();
    await writeFile(join(nodes.state("a"), "job_state"), "written while the replica was down");
    await nodes.start("a");
    await nodes.lead("a", 1);
    expect(await readFile(join(nodes.state("a"), "job_state"), "utf8")).to.equal(
      "written while the replica was down",
    );
    await nodes.of("a").flush(signal());
    await nodes.lead("c", 2);
    expect(await readFile(join(nodes.state("c"), "job_state"), "utf8")).to.equal(
      "written while the replica was down",
    );
  });

  it("refills the jobs' files that a power cut left empty, but brings back no removed job", async () => {
    await using nodes = await Nodes.open();
    await nodes.lead("a", 1, true);
    for (const job of [1, 2]) submit(nodes.state("a"), job, 1);
    await nodes.of("a").flush(signal());
    await nodes.of("a")[Symbol.asyncDispose]();
    await rm(join(nodes.state("a"), "hash.1/job.1"), { recursive: true });
    save(nodes.state("a"), "job_state", "[2]");
    await truncate(join(nodes.state("a"), "hash.2/job.2/script"));
    await nodes.start("a");
    for (const [at, id] of ["a", "c"].entries()) {
      await nodes.lead(id, at + 1);
      expect(await readFile(join(nodes.state(id), "hash.2/job.2/script"), "utf8")).to.equal(scriptOf(2));
      expect(await readFile(join(nodes.state(id), "job_state"), "utf8")).to.equal("[2]");
      expect(await readdir(join(nodes.state(id), "hash.1"))).to.deep.equal([]);
    }
  });

  for (const restarts of [false, true]) {
    it(`replicates again after it lost a required file with its earlier leadership${restarts ? ", and restarted" : ""}`, async () => {
      await using nodes = await Nodes.open();
      const sequenceOfA = () => nodes.of("a").report().position?.sequence ?? 0;
      await nodes.lead("a", 1, true);
      submit(nodes.state("a"), 1, 1);
      await nodes.of("a").flush(signal());

      // slurmctld first writes this file when it stops. No other replica receives it.
      nodes.network.away.add("a");
      const before = sequenceOfA();
      save(nodes.state("a"), "assoc_mgr_state", "written at shutdown");
      await waitFor(() => sequenceOfA() > before, { what: "a's own snapshot", timeoutMs: TIMEOUT_MS });
      if (restarts) {
        await nodes.of("a")[Symbol.asyncDispose]();
        await nodes.start("a");
      }
      await nodes.lead("b", 2);
      nodes.network.away.delete("a");

      await nodes.lead("a", 3);
      expect(await readdir(nodes.state("a"))).to.not.include("assoc_mgr_state");
      submit(nodes.state("a"), 2, 1);
      await nodes.of("a").flush(signal());
      await nodes.lead("c", 4);
      expect(await readFile(join(nodes.state("c"), "job_state"), "utf8")).to.equal("[1,2]");
    });
  }

  it("reports a stall while the directory cannot be read, and logs its start and end once", async () => {
    const lines: string[] = [];
    const record = (level: string) => (message: string, fields?: object) =>
      void lines.push(`${level} ${message} ${JSON.stringify(fields)}`);
    await using nodes = await Nodes.open({
      ...silentLogger,
      warn: record("warn"),
      info: record("info"),
    });
    await nodes.lead("a", 1, true);
    save(nodes.state("a"), "job_state", "[]");
    await nodes.of("a").flush(signal());
    const logged = () => lines.filter((line) => line.includes("replication"));

    await rm(join(nodes.state("a"), "job_state"));
    await waitFor(() => logged().length > 0, { what: "the warning", timeoutMs: TIMEOUT_MS });
    expect(nodes.of("a").status()).to.include({ isStalled: true });
    expect(nodes.of("a").status().trouble).to.include("job_state is missing");
    save(nodes.state("a"), "job_state", "[1]");
    await nodes.of("a").flush(signal());
    expect(nodes.of("a").status()).to.not.have.any.keys("isStalled", "trouble");
    expect(logged()).to.have.length(2);
    expect(logged()[0]).to.match(/^warn .*job_state is missing/);
    expect(logged()[1]).to.match(/^info replication resumed/);
  });

  it("recovers from unreadable blocks, and a follower catches up", async () => {
    await using nodes = await Nodes.open();
    await nodes.of("c")[Symbol.asyncDispose]();
    await nodes.lead("a", 1, true);
    submit(nodes.state("a"), 1, 1);
    await nodes.of("a").flush(signal());
    const blocks = join(nodes.root, "a/store/blocks");
    const files = await readdir(blocks, { recursive: true, withFileTypes: true });
    // Node.js cannot read a file of this size in one call. The files are sparse.
    for (const file of files) if (file.isFile()) await truncate(join(file.parentPath, file.name), 2 ** 32);
    await nodes.start("c");
    const hasSnapshot = () => nodes.of("c").report().position !== undefined;
    await waitFor(hasSnapshot, { what: "a snapshot from the rescan on c", timeoutMs: TIMEOUT_MS });
    await nodes.lead("c", 2);
    expect(await readFile(join(nodes.state("c"), "job_state"), "utf8")).to.equal("[1]");
  });

  it("rejects another node's epoch, and flushes only as the leader", async () => {
    await using nodes = await Nodes.open();
    await nodes.lead("a", 3, true);
    await waitFor(() => nodes.of("b").report().promised === 3, {
      what: "the promise",
      timeoutMs: TIMEOUT_MS,
    });
    for (const attempt of [nodes.lead("b", 3), nodes.of("b").flush(signal())]) {
      const error: unknown = await attempt.catch((caught: unknown) => caught);
      expect(error).to.be.instanceOf(NotLeadingError);
    }
  });
});
