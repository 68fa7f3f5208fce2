import { expect } from "chai";
import { runOnDebian } from "./support/on-debian.ts";

describe("the last task of an array in the real SLURM", function () {
  this.timeout(600_000);
  let seen: Record<string, unknown>;

  before(async function () {
    const printed = await runOnDebian("last-task.ts", "lending.sh");
    if (printed === undefined) return this.skip();
    seen = printed as typeof seen;
  });

  it("gives way to a loan without restarting the other tasks", () => {
    expect(seen["restarts"]).to.deep.equal(["1=0", "2=1"]);
  });

  it("is saved without renaming any task", () => {
    expect(seen["update"]).to.deep.equal(["update", "JobId=1_2", "JobName=sweep"]);
    expect(seen["names"]).to.deep.equal(["1=sweep", "2=sweep"]);
  });

  it("is selected alone, like any other job", () => {
    expect(seen["selectors"]).to.deep.equal(["1_2", "1_1", "3", null]);
  });
});
