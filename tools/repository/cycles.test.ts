import { dirname, join } from "node:path";
import { expect } from "chai";
import { findCycles } from "./cycles.ts";
import { importsOf } from "./imports.ts";
import { files, read } from "./workspace.ts";

describe("import cycles", () => {
  it("finds a cycle, and does not mistake a diamond for one", () => {
    const diamond = { a: ["b", "c"], b: ["d"], c: ["d"], d: [] };
    expect(findCycles(new Map(Object.entries(diamond)))).to.deep.equal([]);
    expect(findCycles(new Map(Object.entries({ ...diamond, d: ["b"] })))).to.deep.equal([["b", "d", "b"]]);
  });

  // Cycles between projects are the job of the module boundary lint rule.
  it("no source file imports itself through others, not even for types", () => {
    const sources = files.filter((file) => /^(apps|libs)\/[^/]+\/src\/.*\.ts$/.test(file));
    expect(sources.length).to.be.greaterThan(500);
    const importedBy = (file: string) =>
      importsOf(file, read(file))
        .filter(({ word }) => word.startsWith("."))
        .map(({ word }) => join(dirname(file), word));
    const cycles = findCycles(new Map(sources.map((file) => [file, importedBy(file)])));
    expect(cycles.map((cycle) => cycle.join(" -> "))).to.deep.equal([]);
  });
});
