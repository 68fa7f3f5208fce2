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

describe("a server's own clock as its time source", () => {
  const OWN = { ...CLOCK, tracking: { source: undefined, isOwnClock: true, stratum: 10, offsetMs: 0 } };

  /** Returns the seconds at which chrony was queried, and those at which the own clock was reported. */
  async function watch(seconds: number, isOwnAt: (second: number) => boolean, restartAt = Infinity) {
    const [queried, reported]: [number[], number[]] = [[], []];
    let second = 0;
    const monitor = new ClockMonitor(
      {
        clock: async () => (queried.push(second), isOwnAt(second) ? OWN : CLOCK),
        chronyRun: () => String(second >= restartAt),
      },
      { now: () => second * 1000, wallTime: () => second * 1000 },
    );
    for (; second < seconds; second += 5)
      if ((await monitor.observe(new AbortController().signal)) === OWN) reported.push(second);
    return { queried, reported };
  }

  it("is no longer reported soon after chrony has found another source", async () => {
    expect((await watch(600, (second) => second < 60)).reported.at(-1)).to.be.within(55, 95);
  });

  it("is not reported for the seconds after a restart of chrony", async () => {
    const { queried, reported } = await watch(600, (second) => second >= 100 && second < 120, 100);
    expect(queried).to.include(100);
    expect(reported).to.deep.equal([]);
  });

  it("is reported if the other source stays away", async () => {
    expect((await watch(600, (second) => second >= 100, 100)).reported[0]).to.equal(135);
  });

  it("is queried rarely once it has lasted", async () => {
    const { queried } = await watch(1200, () => true);
    expect(queried.filter((second) => second > 600)).to.have.length(2);
  });
});
