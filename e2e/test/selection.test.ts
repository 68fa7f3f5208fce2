import { globSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { fileOf, findScenarios, GROUPS, select, SelectionError, splitArguments } from "../selection.ts";

describe("scenario selection", () => {
  const scenarios = findScenarios();

  it("reaches every scenario file through all, compat or a subject that needs QEMU", () => {
    const files = globSync("scenarios/**/*.test.ts", { cwd: join(import.meta.dirname, "..") });
    expect(files).to.include("scenarios/smoke/smoke.test.ts");
    const selectors = ["all", "arm64", "compat", "image", "netboot", "usb", "vm"];
    expect(select(selectors, scenarios).map(fileOf)).to.have.members(files);
  });

  it("leaves only compat and the subjects that need QEMU out of all", () => {
    const some = ["compat/release", "image/node", "slurm/auth", "smoke/smoke", "usb/notebook", "vm/machines"];
    expect(select(["all"], [...some, "arm64/worker", "netboot/install"])).to.deep.equal([
      "slurm/auth",
      "smoke/smoke",
    ]);
  });

  for (const group of GROUPS.keys()) {
    it(`finds every member of the group ${group}, whose name hides no subject`, () => {
      expect(select([group], scenarios)).to.have.length.greaterThan(1);
      expect(scenarios.filter((name) => name.startsWith(`${group}/`))).to.deep.equal([]);
    });
  }

  it("selects subjects and single scenarios in the given order, each once", () => {
    const some = ["doctor/doctor", "slurm/auth", "slurm/basics"];
    expect(select(["slurm/basics", "slurm"], some)).to.deep.equal(["slurm/basics", "slurm/auth"]);
  });

  it("rejects an unknown selector and lists the known ones", () => {
    expect(() => select(["slurm", "slrum"], scenarios)).to.throw(
      SelectionError,
      /unknown selector "slrum".*Groups: all lab .*slurm: slurm\/auth /s,
    );
  });

  it("rejects an empty selection", () => {
    expect(() => select([], scenarios)).to.throw(SelectionError, "no selector");
  });

  it("passes options and their values to mocha", () => {
    expect(splitArguments(["slurm", "doctor", "--grep", "network"])).to.deep.equal({
      selectors: ["slurm", "doctor"],
      options: ["--grep", "network"],
    });
  });
});
