import { expect } from "chai";
import * as fc from "fast-check";
import { isUnchangedFor, evaluateHeartbeat, observeValue, type ObservedValue } from "../src/index.ts";

describe("heartbeat observation", () => {
  it("does not count the first value as a change", () => {
    const found = observeValue(undefined, "t1", 0);
    expect(found.hasChanged).to.equal(false);
    expect(observeValue(found, "t1", 1000).hasChanged).to.equal(false);
    expect(observeValue(found, "t2", 2000)).to.deep.equal({ value: "t2", changedAt: 2000, hasChanged: true });
    expect(observeValue(observeValue(undefined, undefined, 0), "t1", 1000).hasChanged).to.equal(true);
  });

  it("expires by the observer's clock, regardless of the writer's clock", () => {
    const first = observeValue(undefined, "1970-01-01T00:00:00.000000Z", 5000);
    const second = observeValue(first, "1970-01-01T00:00:00.000000Z", 19_000);
    expect(second.changedAt).to.equal(5000);
    expect(isUnchangedFor(second, 15_000, 19_000)).to.equal(false);
    expect(isUnchangedFor(second, 15_000, 20_001)).to.equal(true);
    expect(
      isUnchangedFor(observeValue(second, "2100-01-01T00:00:00.000000Z", 20_001), 15_000, 20_002),
    ).to.equal(false);
  });

  const table = [
    { name: "nothing was ever written", values: [undefined], at: 60_000, heartbeat: "never" },
    { name: "first observed", values: ["t1"], at: 14_000, heartbeat: "unjudged" },
    { name: "unchanged since first observed", values: ["t1"], at: 15_001, heartbeat: "expired" },
    { name: "changed", values: ["t1", "t2"], at: 2000, heartbeat: "fresh" },
    { name: "first written", values: [undefined, "t1"], at: 2000, heartbeat: "fresh" },
    { name: "changed once, then timed out", values: ["t1", "t2"], at: 16_002, heartbeat: "expired" },
  ] as const;
  for (const { name, values, at, heartbeat } of table) {
    it(`${name}: ${heartbeat}`, () => {
      let observed: ObservedValue | undefined;
      for (const [second, value] of values.entries()) observed = observeValue(observed, value, second * 1000);
      expect(evaluateHeartbeat(observed as ObservedValue, 15_000, at)).to.equal(heartbeat);
    });
  }

  it("never expires while the writer is on time, for any polling pattern", async () => {
    const gaps = fc.array(fc.integer({ min: 1, max: 5000 }), { minLength: 1, maxLength: 100 });
    await fc.assert(
      fc.property(gaps, (intervals) => {
        let now = 0;
        let observed: ObservedValue | undefined;
        for (const gap of intervals) {
          now += gap;
          // The value is written every 5 s and polled at least every 5 s.
          observed = observeValue(observed, `beat ${Math.floor(now / 5000)}`, now);
          expect(evaluateHeartbeat(observed, 15_000, now)).to.not.equal("expired");
        }
      }),
    );
  });
});
