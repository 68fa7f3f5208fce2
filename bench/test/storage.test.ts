import { expect } from "chai";
import { storageRows } from "../src/storage/rows.ts";

describe("the storage table", () => {
  const run = (localS: number, sharedS: number) => {
    const timing = { localS, sharedS };
    return {
      usableS: undefined,
      stallS: sharedS,
      memoryMib: 500,
      write: timing,
      read: timing,
      small: timing,
    };
  };
  const rows = storageRows([run(1, 10), run(10, 20), run(2, 100)]);

  it("takes each ratio within its run", () => {
    expect(rows[4]).to.deep.equal([
      "write 256 MiB and flush (times the local disk)",
      "",
      "10.0, 2.0, 50.0",
      "10.0",
    ]);
    expect(rows[1]?.slice(1)).to.deep.equal(["45", "10, 20, 100", "20"]);
  });

  it("marks values that were not measured", () => expect(rows[0]?.[2]).to.equal("not measured"));
});
