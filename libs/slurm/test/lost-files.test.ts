import { planLostFiles } from "@cluster-os/slurm";
import { expect } from "chai";

const LOST = { workedAt: 1000, failedAt: 1130 };
const plan = (...lines: string[]) =>
  planLostFiles("n-a", LOST, lines.join("\n"))?.map(({ job, requeue }) => [job, requeue]);

describe("jobs on a node that lost its open files", () => {
  const table = [
    ["a running batch job is requeued", "7|RUNNING|900|5000|1|1|", [["7", true]]],
    ["so is one task of an array", "7_3|SUSPENDED|900|NONE|1|1|", [["7_3", true]]],
    ["so is a job that ended during the outage", "7|COMPLETED|900|1125|1|1|", [["7", true]]],
    ["so is a job that failed on its files", "7|FAILED|900|1128|1|1|", [["7", true]]],
    ["a job with --no-requeue only gets a comment", "7|RUNNING|900|5000|1|0|", [["7", false]]],
    ["so does an interactive job", "7|RUNNING|900|5000|0|1|", [["7", false]]],
    ["a job that ended earlier is left alone", "7|COMPLETED|900|999|1|1|", []],
    ["so is a job that started later", "7|RUNNING|1131|5000|2|1|", []],
    ["so is a cancelled job", "7|CANCELLED|900|1100|1|1|", []],
    ["so is a job that was already requeued", "7|PENDING|N/A|N/A|2|1|", []],
    ["nothing is decided while a job is completing", "7|COMPLETING|900|1125|1|1|", undefined],
    ["a node without jobs needs nothing", "", []],
  ] as const;
  for (const [title, line, actions] of table) it(title, () => expect(plan(line)).to.deep.equal(actions));

  it("explains to the user what happened", () => {
    const comments = planLostFiles("n-a", LOST, "7|RUNNING|900|5000|1|1|\n8|RUNNING|900|5000|1|0|");
    expect(comments?.map(({ comment }) => comment)).to.deep.equal([
      "n-a lost its open files on shared storage; the job was requeued",
      "n-a lost its open files on shared storage; output may be incomplete",
    ]);
  });

  it("rejects malformed output", () => {
    expect(() => plan("slurm_load_jobs error")).to.throw("cannot read this line of squeue");
  });
});
