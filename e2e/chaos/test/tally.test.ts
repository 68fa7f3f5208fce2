import { expect } from "chai";
import { Tally } from "../tally.ts";

describe("the tally of writes", () => {
  it("counts each period separately, and retains the names of all acknowledged writes", () => {
    const tally = new Tally(0);
    tally.acknowledge("a", 100);
    tally.fail();
    tally.acknowledge("b", 900);
    expect(tally.take(1000)).to.deep.equal({ acknowledged: 2, failed: 1, longestGapMs: 800 });
    const before = tally.acknowledged();
    tally.acknowledge("c", 1100);
    expect(tally.take(1100)).to.deep.equal({ acknowledged: 1, failed: 0, longestGapMs: 200 });
    expect(before).to.deep.equal(["a", "b"]);
    expect(tally.acknowledged()).to.deep.equal(["a", "b", "c"]);
  });

  it("reports a gap that has not ended", () => {
    expect(new Tally(1000).take(6000)).to.deep.equal({ acknowledged: 0, failed: 0, longestGapMs: 5000 });
  });
});
