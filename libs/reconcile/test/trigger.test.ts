import { expect } from "chai";
import { anyOf, distinct, Notifier } from "../src/trigger.ts";

describe("triggers", () => {
  it("distinct fires only when the selected value has changed", () => {
    const changes = new Notifier();
    let key = 1;
    const seen: number[] = [];
    using _ = distinct(changes.trigger, () => [{ key: Uint8Array.of(key) }])(() => seen.push(key));
    for (key of [1, 2, 2, 1]) changes.notify();
    expect(seen).to.deep.equal([2, 1]);
  });

  it("anyOf fires for each source until it is disposed of", () => {
    const sources = [new Notifier(), new Notifier()];
    let count = 0;
    const subscription = anyOf(...sources.map(({ trigger }) => trigger))(() => (count += 1));
    for (const source of sources) source.notify();
    subscription[Symbol.dispose]();
    for (const source of sources) source.notify();
    expect(count).to.equal(2);
  });

  it("keeps two subscriptions of one function apart", () => {
    const changes = new Notifier();
    let count = 0;
    const fire = () => (count += 1);
    using _ = changes.trigger(fire);
    changes.trigger(fire)[Symbol.dispose]();
    changes.notify();
    expect(count).to.equal(1);
  });
});
