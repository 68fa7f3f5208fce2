import { expect } from "chai";
import * as fc from "fast-check";
import { Expectations } from "../src/index.ts";

describe("Expectations", () => {
  it("waits until every expected change is observed", () => {
    const expectations = new Expectations();
    expect(expectations.isFulfilled("set", 0)).to.equal(true);
    expectations.expect("set", ["create a", "create b"], 0);
    expect(expectations.isFulfilled("set", 1)).to.equal(false);
    expectations.observe("set", "create a");
    // A restarted watch repeats events.
    expectations.observe("set", "create a");
    expect(expectations.isFulfilled("set", 1)).to.equal(false);
    expectations.observe("set", "create b");
    expect(expectations.isFulfilled("set", 1)).to.equal(true);
  });

  it("ignores other keys and unexpected changes", () => {
    const expectations = new Expectations();
    expectations.expect("one", ["create a"], 0);
    expectations.observe("two", "create a");
    expectations.observe("one", "create z");
    expect(expectations.isFulfilled("one", 1)).to.equal(false);
    expect(expectations.isFulfilled("two", 1)).to.equal(true);
  });

  it("stops waiting for a missed change when it expires", () => {
    const expectations = new Expectations({ expiryMs: 1000 });
    expectations.expect("set", ["create a"], 5000);
    expect(expectations.expiresAt("set")).to.equal(6000);
    expect(expectations.isFulfilled("set", 5999)).to.equal(false);
    expect(expectations.isFulfilled("set", 6000)).to.equal(true);
    // Expired expectations are not revived.
    expectations.expect("set", ["create b"], 7000);
    expectations.observe("set", "create b");
    expect(expectations.isFulfilled("set", 7001)).to.equal(true);
  });

  it("does not wait for a key that has no expectations or was deleted", () => {
    const expectations = new Expectations();
    expectations.expect("set", [], 0);
    expect(expectations.isFulfilled("set", 0)).to.equal(true);
    expectations.expect("set", ["create a"], 0);
    expectations.forget("set");
    expect(expectations.isFulfilled("set", 0)).to.equal(true);
  });

  it("waits exactly while a change is missing, in any order of events", async () => {
    const signs = fc.uniqueArray(fc.constantFrom("a", "b", "c", "d", "e"), { minLength: 1 });
    const seen = fc.array(fc.constantFrom("a", "b", "c", "d", "e", "f"));
    await fc.assert(
      fc.property(signs, seen, (expected, observed) => {
        const expectations = new Expectations();
        expectations.expect("key", expected, 0);
        for (const sign of observed) expectations.observe("key", sign);
        const isAllSeen = expected.every((sign) => observed.includes(sign));
        expect(expectations.isFulfilled("key", 1)).to.equal(isAllSeen);
      }),
    );
  });
});
