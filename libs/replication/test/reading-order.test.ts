import { expect } from "chai";
import { planReading, slurmReadingOrder } from "../src/index.ts";

function plan(files: readonly string[], before: readonly string[] = []): readonly string[] {
  return planReading(slurmReadingOrder, files, before).map(({ path }) => path);
}

describe("slurmReadingOrder", () => {
  it("reads job_state, node_state, the other top-level files and then the job directories", () => {
    const files = [
      "assoc_mgr_state",
      "hash.1/job.11/script",
      "job_state",
      "node_state",
      "hash.0/job.10/script",
    ];
    expect(plan(files)).to.deep.equal([
      "job_state",
      "node_state",
      "assoc_mgr_state",
      "hash.0/job.10/script",
      "hash.1/job.11/script",
    ]);
  });

  it("excludes .new files, .old files and heartbeat", () => {
    expect(plan(["job_state", "job_state.old", "job_state.new", "heartbeat"])).to.deep.equal(["job_state"]);
  });

  it("falls back to the .old file while a file is being replaced", () => {
    const [step] = planReading(slurmReadingOrder, ["job_state.old", "job_state.new"]);
    expect(step).to.deep.equal({ path: "job_state", sources: ["job_state", "job_state.old", "job_state"] });
  });

  it("includes a required file that the listing missed", () => {
    expect(plan(["clustername"], ["job_state", "trigger_state"])).to.deep.equal(["job_state", "clustername"]);
  });
});
