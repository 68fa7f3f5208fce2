/** What the cluster reported as finished or saved survives a power cut. CLUSTER_OS_POWER_CUTS sets the number of cuts. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { findDamaged, resultOf, sha256 } from "../../support/gated-job.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { PowerCluster } from "./cluster.ts";
import { cutAfterJob, type JobKind } from "./jobs.ts";
import { cutAfterWrite, saveNotebook, upload } from "./notebooks.ts";
import { outages } from "./outages.part.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 50, diskGib: 16, ...SLOW_NODES },
  PowerCluster,
);

/** It returns the damaged files. */
type Cut = readonly [after: string, run: (worker: LabNode) => Promise<readonly string[]>];

const JOB_KINDS: readonly JobKind[] = ["a batch job", "a step on two nodes", "an array"];
const JOBS = JOB_KINDS.map((kind): Cut => [kind, (worker) => cutAfterJob(cluster, worker, kind)]);
const NOTEBOOKS: readonly Cut[] = [
  ["an upload to a pod", () => cutAfterWrite(cluster, "pod", upload)],
  ["a notebook's save in a job", () => cutAfterWrite(cluster, "slurm", saveNotebook)],
  ["a notebook's save in a pod", () => cutAfterWrite(cluster, "pod", saveNotebook)],
  ["an upload to a job", () => cutAfterWrite(cluster, "slurm", upload)],
];

/** Each kind once, and then only jobs, which start much faster than notebooks. Jobs run on both workers at the same time. */
function rounds(): readonly (readonly Cut[])[] {
  const count = Number(process.env["CLUSTER_OS_POWER_CUTS"] || 20);
  if (!Number.isInteger(count) || count < 0) throw new Error("CLUSTER_OS_POWER_CUTS must be a whole number");
  const notebooks = NOTEBOOKS.slice(0, Math.max(0, count - JOBS.length));
  const jobs = Array.from({ length: count }, () => JOBS)
    .flat()
    .slice(0, count - notebooks.length);
  const pairs = jobs.flatMap((_, at) => (at % 2 === 0 ? [jobs.slice(at, at + 2)] : []));
  return pairs.toSpliced(2, 0, ...notebooks.map((cut) => [cut]));
}

describe("power cuts on nodes with their own kernel", function () {
  this.timeout(20 * MINUTE_MS);
  before(() => cluster.form());
  afterEach(async () => {
    await cluster.recover();
    await withController(() => cluster.first.machine.run(["scancel", `--user=${cluster.user}`]));
  });
  after(tearDownLab);

  it("control: without the flush, writeback saves an older file, but a completed job loses its output", async () => {
    const [victim] = cluster.workers;
    const { machine } = victim;
    expect(await machine.run(["sysctl", "--values", "vm.dirty_expire_centisecs"])).to.equal("400\n");
    const program = await readFile(join(import.meta.dirname, "writeback.py"), "utf8");
    const closed: Record<string, string> = {};
    for (const name of ["first", "second", "third"]) {
      const path = `${cluster.home}/${name}`;
      const seconds = await machine.run(["python3", "-c", program, path], {
        stdin: Buffer.from(resultOf(name)),
      });
      console.log(`        (writeback of a closed file: ${seconds.trim()} s)`);
      closed[path] = sha256(resultOf(name));
    }

    // The power cut undoes both.
    await machine.run(["mount", "--bind", "/dev/null", "/usr/lib/cluster-os/plugstack-flush.conf"]);
    await machine.run(["sysctl", "--write", "vm.dirty_expire_centisecs=3000"]);
    const damaged = await cutAfterJob(cluster, victim, "a batch job").catch(async (error: unknown) => {
      await machine.kill();
      throw error;
    });
    expect(damaged, "the damaged files").not.to.deep.equal([]);
    expect(await findDamaged(cluster.first.machine, closed)).to.deep.equal([]);
  });

  outages(cluster);

  for (const [at, cuts] of rounds().entries())
    it(`round ${at + 1}: nothing is lost in ${cuts.map(([event]) => `a cut after ${event}`).join(" and ")}`, async () => {
      const running = cluster.workers.flatMap((worker, index) => cuts[index]?.[1](worker) ?? []);
      // A failure must not leave the other cut running into the next test.
      await Promise.allSettled(running);
      expect((await Promise.all(running)).flat()).to.deep.equal([]);
    });
});
