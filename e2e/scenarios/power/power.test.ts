/** What the cluster reported as finished or saved survives a power cut. CLUSTER_OS_POWER_CUTS sets the number of cuts. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "chai";
import { findDamaged, resultOf, sha256 } from "../../support/gated-job.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { addUser } from "../../support/users.ts";
import { PowerCluster } from "./cluster.ts";
import { cutAfterJob, type JobKind } from "./jobs.ts";
import { cutAfterWrite, saveNotebook, upload } from "./notebooks.ts";
import { outages } from "./outages.part.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 120, diskGib: 16, ...SLOW_NODES },
  PowerCluster,
);

/** It returns the damaged files. */
type Cut = readonly [after: string, run: () => Promise<readonly string[]>];

const JOB_KINDS: readonly JobKind[] = ["a batch job", "a step on two nodes", "an array"];
const JOBS = JOB_KINDS.map((kind): Cut => [
  kind,
  async () => cutAfterJob(cluster, await cluster.roles(), kind),
]);
const NOTEBOOKS: readonly Cut[] = [
  ["an upload to a pod", () => cutAfterWrite(cluster, "pod", upload)],
  ["a notebook's save in a job", () => cutAfterWrite(cluster, "slurm", saveNotebook)],
  ["a notebook's save in a pod", () => cutAfterWrite(cluster, "pod", saveNotebook)],
  ["an upload to a job", () => cutAfterWrite(cluster, "slurm", upload)],
];

/** Each kind once, and then only jobs, which start much faster than notebooks. */
function cuts(): readonly Cut[] {
  const count = Number(process.env["CLUSTER_OS_POWER_CUTS"] || 20);
  if (!Number.isInteger(count) || count < 0) throw new Error("CLUSTER_OS_POWER_CUTS must be a whole number");
  return [...JOBS, ...NOTEBOOKS, ...Array.from({ length: count }, () => JOBS).flat()].slice(0, count);
}

describe("power cuts on nodes with their own kernel", function () {
  this.timeout(20 * MINUTE_MS);
  before(async () => {
    await cluster.boot();
    await cluster.recover();
    await addUser(cluster.lab, cluster.user, cluster.machines);
  });
  afterEach(async () => {
    await cluster.recover();
    await withController(() => cluster.first.machine.run(["scancel", `--user=${cluster.user}`]));
  });
  after(tearDownLab);

  it("control: without the flush, writeback saves an older file, but a completed job loses its output", async () => {
    const roles = await cluster.roles();
    const { machine } = roles.victim;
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
    const damaged = await cutAfterJob(cluster, roles, "a batch job").catch(async (error: unknown) => {
      await machine.kill();
      throw error;
    });
    expect(damaged, "the damaged files").not.to.deep.equal([]);
    expect(await findDamaged(roles.controller.machine, closed)).to.deep.equal([]);
  });

  for (const [at, [event, run]] of cuts().entries())
    it(`cut ${at + 1}, after ${event}, loses nothing`, async () => {
      expect(await run()).to.deep.equal([]);
    });

  outages(cluster);
});
