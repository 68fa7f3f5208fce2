import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LOAN_SCRIPT, parseUnfinishedJobIds, SlurmOutputError } from "@cluster-os/slurm";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { JobUsageReader } from "../../src/roles/slurm/drivers/job-usage.ts";

const A = "a".repeat(16);
const B = "b".repeat(16);

describe("the environments that jobs use", () => {
  let state: string;

  before(async () => {
    state = await mkdtemp(join(tmpdir(), "job-usage-"));
    const files = {
      "hash.7/job.7/environment": `PATH=/opt/cluster-os/envs/${A}/bin\0`,
      "hash.5/job.5/script": LOAN_SCRIPT,
      "hash.2/job.12/script": `module load science/${B}`,
    };
    for (const [path, text] of Object.entries(files))
      await writeFileAtomic(join(state, path), text, { mode: 0o600 });
  });
  after(() => rm(state, { recursive: true }));

  it("come from unfinished jobs only", () => {
    expect(
      parseUnfinishedJobIds("ARRAY_JOB_ID|STATE\n12|RUNNING\n12|PENDING\n3|COMPLETED\n7|SPECIAL_EXIT\n"),
    ).to.deep.equal([7, 12]);
    expect(() => parseUnfinishedJobIds("")).to.throw(SlurmOutputError);
  });

  it("are found in variables and scripts, until the jobs end", async () => {
    const reader = new JobUsageReader(state);
    expect(await reader.read([7, 12, 13], [A])).to.deep.equal({
      jobIds: { lowest: 7, highest: 13 },
      jobEnvironments: [A],
    });
    expect((await reader.read([7, 12], [A, B])).jobEnvironments).to.deep.equal([A, B]);
    expect(await reader.read([], [A, B])).to.deep.equal({
      jobIds: { lowest: 0, highest: 0 },
      jobEnvironments: [],
    });
  });

  for (const [script, expected] of [
    ["module purge; module load gcc \\\n science; python", [A]],
    ["ml science", [A]],
    ['conda activate "science"', [A]],
    ["conda run --name=science python", [A]],
    ["srun /opt/cluster-os/run science python", [A]],
    ["#SBATCH -J science\nmodule load science-2; cd science", []],
  ] as const) {
    it(`include a deleted environment only if the script loads it: ${JSON.stringify(script)}`, async () => {
      await writeFileAtomic(join(state, "hash.0/job.900/script"), script, { mode: 0o600 });
      const reader = new JobUsageReader(state);
      const science = { name: "science", default: A, versions: [A], kernel: true };
      expect((await reader.read([900], [A], [science])).jobEnvironments).to.deep.equal([]);
      const usage = await reader.read([900], [A], [{ ...science, deleting: true }]);
      expect(usage.jobEnvironments).to.deep.equal(expected);
    });
  }

  it("are not kept by the age of a pod's loan", async () => {
    expect((await new JobUsageReader(state).read([5, 7], [A])).jobIds).to.deep.equal({
      lowest: 7,
      highest: 7,
    });
  });

  it("are unknown until a long queue has been read", async () => {
    const reader = new JobUsageReader(state);
    const jobs = Array.from({ length: 501 }, (_, index) => index + 1);
    expect(await reader.read(jobs, [A])).not.to.have.property("jobEnvironments");
    expect((await reader.read(jobs, [A])).jobEnvironments).to.deep.equal([A]);
  });
});
