import { expect } from "chai";
import { ARRAY_OUTPUTS } from "./support/array-outputs.ts";
import { runOnDebian } from "./support/on-debian.ts";
import type { Result } from "./support/submissions.ts";

describe("submissions to the real SLURM", function () {
  this.timeout(600_000);
  let results: Record<string, Result>;
  const seen = (name: string): Result => results[name] ?? expect.fail(`no result "${name}"`);
  const jobsIn = (text: string): string[] => [...(text.match(/job \d+ of \w+, ".*"/g) ?? [])];
  const ofAda = (): string => `job ${seen("lost").stdout} of ada, "thèse.sh"`;

  before(async function () {
    const printed = await runOnDebian("submissions.ts", "submissions.sh");
    if (printed === undefined) return this.skip();
    results = printed as typeof results;
  });

  for (const [options, isShared] of Object.entries(ARRAY_OUTPUTS))
    it(`${isShared ? "warns" : "does not warn"} of a shared file with ${options}`, () => {
      const { exitCode, stderr } = seen(options);
      expect([exitCode, stderr.includes("tasks share the file")], stderr).to.deep.equal([0, isShared]);
    });

  it("leaves srun alone, and sbatch on a node that cannot record jobs", () => {
    expect(seen("without a spool")).to.include({ exitCode: 0, stderr: "" });
    expect(seen("srun")).to.include({ exitCode: 0, stdout: "ran" });
  });

  it("names the failed node's lost jobs, but no saved, finished or cancelled job, and no loan", () => {
    const ofGrace = `job ${seen("lost array").stdout} of grace, "a?[2J"`;
    expect(jobsIn(seen("all users").stdout)).to.have.members([ofAda(), ofGrace]);
    expect(jobsIn(seen("own").stdout)).to.deep.equal([ofAda()]);
  });

  it("shows no other user the text that a user puts in their own notice", () => {
    expect(seen("forgery").exitCode).to.equal(0);
    expect(seen("all users").stdout + seen("own").stdout).not.to.contain("forged");
  });

  it("notifies the owner once at login and once in sbatch, on standard error", () => {
    for (const where of ["login", "sbatch"]) {
      expect(jobsIn(seen(`first ${where}`).stderr), where).to.deep.equal([ofAda()]);
      expect(jobsIn(seen(`second ${where}`).stderr), where).to.deep.equal([]);
    }
    expect(seen("first sbatch").stdout).to.match(/^\d+$/);
    expect(seen("script login")).to.include({ stdout: "", stderr: "" });
  });

  it("keeps every durable job through a failover", () => {
    const jobs = ["durable", "durable array", "durable wait"].map(seen);
    expect(jobs.map(({ exitCode }) => exitCode)).to.deep.equal([0, 0, 7]);
    expect(seen("queue").stdout.split("\n")).to.include.members(jobs.map(({ stdout }) => stdout));
  });

  it("prints no ID for a job that only the controller's disk has", () => {
    for (const name of ["durable lost", "timeout"])
      expect(seen(name), name).to.include({ exitCode: 1, stdout: "" });
    expect(seen("durable lost").stderr).to.contain("Submit it again");
    expect(seen("timeout").stderr).to.match(/may still run.*squeue --job=\d+/);
  });

  it("confirms a notebook's job, and lets no loan wait", () => {
    expect(seen("notebook")).to.include({ exitCode: 0, stdout: "True" });
    expect(seen("lost notebook").stderr).to.contain("has lost this job");
    expect(seen("loan without a majority")).to.include({ exitCode: 0, stderr: "" });
  });
});
