import { expect } from "chai";
import { importRows, type ImportRun } from "../src/environments/rows.ts";

describe("the table of import times", () => {
  const run = (image: number, directory: number): ImportRun => ({
    image: { warm: image, cold: 4 * image },
    directory: { warm: directory, cold: 2 * directory },
    home: { warm: 20, cold: 40 },
  });

  it("takes each ratio within one run and one state of the cache", () => {
    expect(importRows([run(1, 2), run(3, 1), run(10, 10)])).to.deep.include.members([
      ["warm import from the image (s)", "", "3.00", "1.00 to 10.00"],
      ["warm import from the image (times local)", "1.1", "1.00", "0.50 to 3.00"],
      ["cold import from the image (times local)", "1.1", "2.00", "1.00 to 6.00"],
      ["warm import from /home (times local)", "", "10.00", "2.00 to 20.00"],
    ]);
  });
});
