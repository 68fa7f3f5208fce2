import { dirname } from "node:path";
import { expect } from "chai";
import type { Declaration } from "../declaration.ts";
import { candidatesOf, findScenarios, GROUPS, select, SelectionError, splitArguments } from "../selection.ts";

describe("scenario selection", () => {
  const scenarios = findScenarios();

  const plain = { nodes: 3, minutes: 1, diskGib: 1 };
  const declared = new Map<string, Declaration>([
    ["compat/release", plain],
    ["power/cuts", { ...plain, capabilities: ["own-kernel"] }],
    ["slurm/auth", { ...plain, group: "long" }],
    ["slurm/basics", { ...plain, group: "lab", capabilities: ["host-files"] }],
    ["usb/contents", { ...plain, needs: ["images"] }],
  ]);

  for (const [selectors, names] of Object.entries({
    all: "slurm/auth slurm/basics",
    cluster: "slurm/basics",
    "long usb": "slurm/auth usb/contents",
    "slurm/basics slurm": "slurm/basics slurm/auth",
  }))
    it(`${selectors} selects ${names}`, () => {
      expect([...select(selectors.split(" "), declared).keys()].join(" ")).to.equal(names);
    });

  it("has no group whose name hides a subject", () => {
    expect(scenarios.filter((name) => GROUPS.has(dirname(name)))).to.deep.equal([]);
  });

  it("rejects an unknown selector and lists the known ones", () => {
    expect(() => candidatesOf(["slurm", "slrum"], scenarios)).to.throw(
      SelectionError,
      /unknown selector "slrum".*Groups: all lab .*slurm: slurm\/auth /s,
    );
  });

  it("rejects an empty selection", () => {
    expect(() => candidatesOf([], scenarios)).to.throw(SelectionError, "no selector");
  });

  it("passes options and their values to mocha", () => {
    expect(splitArguments(["slurm", "doctor", "--grep", "network"])).to.deep.equal({
      selectors: ["slurm", "doctor"],
      options: ["--grep", "network"],
    });
  });
});
