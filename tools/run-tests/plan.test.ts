import { expect } from "chai";
import { plan, STAGE_NAMES, UsageError } from "./plan.ts";

describe("the plan of a test run", () => {
  it("by default ends with the smoke cluster, which has the host to itself", () => {
    expect(plan([])).to.deep.equal({
      background: ["format", "typecheck", "lint", "simulation", "python"],
      foreground: ["builds", "unit", "repository"],
      exclusive: ["smoke"],
    });
  });

  it("full leaves out only the stages that the selector `all` includes", () => {
    const planned = Object.values(plan(["full"])).flat();
    expect(STAGE_NAMES.filter((name) => !planned.includes(name))).to.deep.equal([
      "smoke",
      "lab",
      "resilience",
    ]);
    expect(planned).to.include.members(["scenarios:all", "scenarios:compat", "scenarios:vm"]);
  });

  it("runs static checks in the foreground when there is nothing else", () => {
    expect(plan(["lint", "format"])).to.deep.equal({
      background: [],
      foreground: ["format", "lint"],
      exclusive: [],
    });
  });

  it("builds before it runs scenarios", () => {
    expect(plan(["scenarios:slurm", "builds"])).to.deep.include({
      foreground: ["builds"],
      exclusive: ["scenarios:slurm"],
    });
  });

  for (const name of ["linting", "scenarios:", "scenarios:--grep"]) {
    it(`rejects ${name} and lists the stages`, () => {
      expect(() => plan([name])).to.throw(UsageError, /the stages are format, /);
    });
  }
});
