import { expect } from "chai";
import * as fc from "fast-check";
import { LineSplitter } from "../src/client/lines.ts";

describe("line splitter", () => {
  it("returns the same lines for any chunk boundaries", async () => {
    const line = fc.string({ unit: "grapheme", maxLength: 40 }).map((text) => text.replaceAll("\n", " "));
    const cuts = fc.array(fc.nat(200), { maxLength: 20 });
    await fc.assert(
      fc.property(fc.array(line, { maxLength: 12 }), line, cuts, (lines, rest, offsets) => {
        const bytes = Buffer.from([...lines, rest].join("\n"), "utf8");
        const splitter = new LineSplitter();
        const seen = chunksOf(bytes, offsets).flatMap((chunk) => splitter.push(chunk));
        expect(seen).to.deep.equal(lines);
        expect(splitter.isInsideLine).to.equal(rest !== "");
      }),
    );
  });
});

function chunksOf(bytes: Buffer, offsets: readonly number[]): Buffer[] {
  const boundaries = [0, ...offsets.map((offset) => Math.min(offset, bytes.length)), bytes.length].sort(
    (a, b) => a - b,
  );
  return boundaries.slice(1).map((end, index) => bytes.subarray(boundaries[index], end));
}
