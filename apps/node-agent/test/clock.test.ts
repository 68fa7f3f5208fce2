import { expect } from "chai";
import { ClockMonitor } from "../src/report/clock.ts";
import { CLOCK } from "./fixtures.ts";

describe("the clock monitor", () => {
  const fresh = () => ({ stepMs: 0, run: "a", observed: CLOCK });

  /** Counts the queries in the four minutes after the first one. */
  async function queriesAfter(change: Partial<ReturnType<typeof fresh>>): Promise<number> {
    const node = { ...fresh(), observed: change.observed ?? CLOCK };
    let [now, queries] = [0, -1];
    const monitor = new ClockMonitor(
      { clock: async () => (++queries, node.observed), chronyRun: () => node.run },
      { now: () => now, wallTime: () => now + node.stepMs },
    );
    for (; now < 240_000; now += 5000) {
      await monitor.observe(new AbortController().signal);
      Object.assign(node, change);
    }
    return queries;
  }

  it("does not query a synchronized clock for minutes", async () => {
    expect(await queriesAfter({})).to.equal(0);
  });

  it("queries again after chrony has restarted or the clock was stepped", async () => {
    expect([await queriesAfter({ run: "b" }), await queriesAfter({ stepMs: -2000 })]).to.deep.equal([1, 1]);
  });

  it("queries a clock that is not synchronized about twice a minute", async () => {
    expect(await queriesAfter({ observed: { ...CLOCK, tracking: undefined } })).to.equal(6);
  });
});
