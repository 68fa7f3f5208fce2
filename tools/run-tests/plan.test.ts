import { expect } from "chai";
import { BUILDS, plan, STAGE_NAMES, stageChecks, UsageError } from "./plan.ts";

describe("the plan of a test run", () => {
  it("by default ends with the smoke cluster, which has the host to itself", () => {
    expect(plan([])).to.deep.equal({
      background: ["format", "typecheck", "lint", "simulation", "python"],
      foreground: ["builds", "unit", "repository"],
      exclusive: ["smoke"],
      selectors: [],
    });
  });

  it("full checks every scenario, and every stage that is neither a build nor a group of scenarios", () => {
    const checked = stageChecks(plan(["full"])).map(({ name }) => name);
    expect(STAGE_NAMES.filter((name) => !checked.includes(name) && !(name in BUILDS))).to.deep.equal([
      "smoke",
      "lab",
      "resilience",
    ]);
    expect(plan(["full"]).selectors).to.deep.equal(["full"]);
  });

  it("runs static checks in the foreground when there is nothing else", () => {
    expect(plan(["lint", "format"])).to.deep.equal({
      background: [],
      foreground: ["format", "lint"],
      exclusive: [],
      selectors: [],
    });
  });

  it("builds before it runs scenarios", () => {
    expect(plan(["scenarios:slurm", "builds"])).to.deep.include({
      foreground: ["builds"],
      selectors: ["slurm"],
    });
  });

  for (const name of ["linting", "scenarios:", "scenarios:--grep"]) {
    it(`rejects ${name} and lists the stages`, () => {
      expect(() => plan([name])).to.throw(UsageError, /the stages are format, /);
    });
  }
});
