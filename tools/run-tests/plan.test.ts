import { expect } from "chai";
import { plan, scenarioEnvOf, STAGE_NAMES, UsageError } from "./plan.ts";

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

  it("full builds the images, then a release, and then runs the scenarios that need them", () => {
    const order = [
      "images",
      "release",
      "arm64-image",
      "scenarios:image",
      "scenarios:usb",
      "scenarios:netboot",
      "scenarios:arm64",
    ];
    expect(plan(["full"]).exclusive.filter((name) => order.includes(name))).to.deep.equal(order);
  });

  it("tests the publisher's release unless it builds one", () => {
    expect(scenarioEnvOf(plan(["full"]))).to.deep.equal({ CLUSTER_OS_RELEASE_NAME: "test-release" });
    expect(scenarioEnvOf(plan(["scenarios:usb/disks"]))).to.deep.equal({});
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
