import { expect } from "chai";
import { homeRows } from "../src/home/rows.ts";

describe("the table of /home", () => {
  const output = (ms: number) =>
    ["unpack", "copy", "status", "import", "write", "read", "delete"]
      .map((name) => `${name} ${ms} 1\n`)
      .join("");
  const run = (nfs: number, home: number) => ({ local: output(100), nfs: output(nfs), home: output(home) });

  it("takes each ratio within one run", () => {
    const [unpack] = homeRows([run(1000, 4000), run(2000, 2000), run(4000, 8000)]);
    expect(unpack).to.deep.equal(["Unpack 5,000 small files", "0.10", "2.00", "4.00", "2.00", "1.5"]);
  });

  it("fails if a time is missing", () => {
    expect(() => homeRows([{ ...run(1, 1), nfs: "" }])).to.throw("no time for unpack");
  });
});
