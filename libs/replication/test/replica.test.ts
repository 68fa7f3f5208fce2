import { expect } from "chai";
import { mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, type Logger } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { MemoryNetwork, slurmReadingOrder } from "../src/index.ts";
import { NotLeadingError, openFolderStore, openReplica, type Replica } from "../src/drivers/index.ts";
import { save, submit } from "./support/slurm-writer.ts";

const SET = ["a", "b", "c"];
const PATIENCE_MS = 60_000;

/** Three replicas with real folders, in one process. */
class Machines implements AsyncDisposable {
  readonly folder: string;
  readonly network = new MemoryNetwork();
  readonly replicas = new Map<string, Replica>();
  readonly logger: Logger;

  constructor(folder: string, logger: Logger) {
    this.folder = folder;
    this.logger = logger;
  }

  static async open(logger = silentLogger): Promise<Machines> {
    const machines = new Machines(await mkdtemp(join(tmpdir(), "cluster-os-replica-")), logger);
    for (const id of SET) await machines.start(id);
    return machines;
  }

  state(id: string): string {
    return join(this.folder, id, "state");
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
      store: await openFolderStore({ folder: join(this.folder, id, "store"), name: "slurmctld" }),
      transport: this.network.join(id),
      logger: this.logger,
    });
    this.replicas.set(id, replica);
  }

  lead(id: string, epoch: number, mayFound = false) {
    return this.of(id).lead({ epoch, replicas: SET, mayFound }, AbortSignal.timeout(PATIENCE_MS));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const replica of this.replicas.values()) await replica[Symbol.asyncDispose]();
    await rm(this.folder, { recursive: true });
  }
}

describe("a replica", function () {
  this.timeout(2 * PATIENCE_MS);
  const signal = (): AbortSignal => AbortSignal.timeout(PATIENCE_MS);

  it("hands over what was flushed, and tells the old leader", async () => {
    await using machines = await Machines.open();
    const first = await machines.lead("a", 1, true);
    for (let job = 1; job <= 5; job += 1) submit(machines.state("a"), job, 1);
    await machines.of("a").flush(signal());
    await machines.lead("b", 2);
    expect(await readFile(join(machines.state("b"), "job_state"), "utf8")).to.equal("[1,2,3,4,5]");
    expect(first.signal.aborted).to.equal(true);
    expect(first.signal.reason).to.be.instanceOf(NotLeadingError);
  });

  it("that has let go and leads on in the same epoch takes that back", async () => {
    await using machines = await Machines.open();
    const first = await machines.lead("a", 1, true);
    machines.of("a").release();
    expect(machines.of("a").status().isReleased).to.equal(true);
    await machines.lead("a", 1);
    expect(machines.of("a").status()).to.not.have.property("isReleased");
    expect(first.signal.aborted).to.equal(false);
  });

  it("notices changes by itself", async () => {
    await using machines = await Machines.open();
    await machines.lead("a", 1, true);
    const before = machines.of("b").report().position?.sequence ?? 0;
    save(machines.state("a"), "job_state", "changed");
    const kept = () => (machines.of("b").report().position?.sequence ?? 0) > before;
    await waitFor(kept, { what: "the change on a follower", timeoutMs: PATIENCE_MS });
  });

  it("that led this epoch before takes the directory as it lies there", async () => {
    await using machines = await Machines.open();
    await machines.lead("a", 1, true);
    await machines.of("a")[Symbol.asyncDispose]();
    await writeFile(join(machines.state("a"), "job_state"), "written while nobody looked");
    await machines.start("a");
    await machines.lead("a", 1);
    expect(await readFile(join(machines.state("a"), "job_state"), "utf8")).to.equal(
      "written while nobody looked",
    );
    await machines.of("a").flush(signal());
    await machines.lead("c", 2);
    expect(await readFile(join(machines.state("c"), "job_state"), "utf8")).to.equal(
      "written while nobody looked",
    );
  });

  for (const restarts of [false, true]) {
    it(`replicates again after it lost a required file with its earlier leadership${restarts ? ", and restarted" : ""}`, async () => {
      await using machines = await Machines.open();
      const sequenceOfA = () => machines.of("a").report().position?.sequence ?? 0;
      await machines.lead("a", 1, true);
      submit(machines.state("a"), 1, 1);
      await machines.of("a").flush(signal());

      // slurmctld first writes this file when it stops. No other replica receives it.
      machines.network.away.add("a");
      const before = sequenceOfA();
      save(machines.state("a"), "assoc_mgr_state", "written at shutdown");
      await waitFor(() => sequenceOfA() > before, { what: "a's own snapshot", timeoutMs: PATIENCE_MS });
      if (restarts) {
        await machines.of("a")[Symbol.asyncDispose]();
        await machines.start("a");
      }
      await machines.lead("b", 2);
      machines.network.away.delete("a");

      await machines.lead("a", 3);
      expect(await readdir(machines.state("a"))).to.not.include("assoc_mgr_state");
      submit(machines.state("a"), 2, 1);
      await machines.of("a").flush(signal());
      await machines.lead("c", 4);
      expect(await readFile(join(machines.state("c"), "job_state"), "utf8")).to.equal("[1,2]");
    });
  }

  it("reports a stall while the directory cannot be read, and logs its start and end once", async () => {
    const lines: string[] = [];
    const record = (level: string) => (message: string, fields?: object) =>
      void lines.push(`${level} ${message} ${JSON.stringify(fields)}`);
    await using machines = await Machines.open({
      ...silentLogger,
      warn: record("warn"),
      info: record("info"),
    });
    await machines.lead("a", 1, true);
    save(machines.state("a"), "job_state", "[]");
    await machines.of("a").flush(signal());
    const logged = () => lines.filter((line) => line.includes("replication"));

    await rm(join(machines.state("a"), "job_state"));
    await waitFor(() => logged().length > 0, { what: "the warning", timeoutMs: PATIENCE_MS });
    expect(machines.of("a").status()).to.include({ isStalled: true });
    expect(machines.of("a").status().trouble).to.include("job_state is missing");
    save(machines.state("a"), "job_state", "[1]");
    await machines.of("a").flush(signal());
    expect(machines.of("a").status()).to.not.have.any.keys("isStalled", "trouble");
    expect(logged()).to.have.length(2);
    expect(logged()[0]).to.match(/^warn .*job_state is missing/);
    expect(logged()[1]).to.match(/^info replication resumed/);
  });

  it("whose disk does not give back a block goes on, and the others have all in the end", async () => {
    await using machines = await Machines.open();
    await machines.of("c")[Symbol.asyncDispose]();
    await machines.lead("a", 1, true);
    submit(machines.state("a"), 1, 1);
    await machines.of("a").flush(signal());
    const blocks = join(machines.folder, "a/store/blocks");
    const files = await readdir(blocks, { recursive: true, withFileTypes: true });
    // Nobody reads so much at once; the files take no room.
    for (const file of files) if (file.isFile()) await truncate(join(file.parentPath, file.name), 2 ** 32);
    await machines.start("c");
    const isKept = () => machines.of("c").report().position !== undefined;
    await waitFor(isKept, { what: "a copy of what was read anew", timeoutMs: PATIENCE_MS });
    await machines.lead("c", 2);
    expect(await readFile(join(machines.state("c"), "job_state"), "utf8")).to.equal("[1]");
  });

  it("says no to an epoch that is somebody else's, and flushes only as a leader", async () => {
    await using machines = await Machines.open();
    await machines.lead("a", 3, true);
    await waitFor(() => machines.of("b").report().promised === 3, {
      what: "the promise",
      timeoutMs: PATIENCE_MS,
    });
    for (const attempt of [machines.lead("b", 3), machines.of("b").flush(signal())]) {
      const error: unknown = await attempt.catch((caught: unknown) => caught);
      expect(error).to.be.instanceOf(NotLeadingError);
    }
  });
});
