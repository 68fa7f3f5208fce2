import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, systemRng } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { repeat } from "../src/drivers/loop.ts";
import { pauseMs } from "../src/pace.ts";

describe("pace", () => {
  // A Lease of 15 s is renewed every 5 s.
  const cases: readonly {
    readonly name: string;
    readonly tookMs: number;
    readonly failures: number;
    readonly pause: [number, number];
  }[] = [
    {
      name: "waits for the rest of the interval after a fast pass",
      tookMs: 100,
      failures: 0,
      pause: [4900, 4900],
    },
    { name: "keeps the schedule after a slow pass", tookMs: 4000, failures: 0, pause: [1000, 1000] },
    { name: "does not pause after a pass that overran", tookMs: 9000, failures: 0, pause: [0, 0] },
    { name: "retries soon after a failure", tookMs: 100, failures: 1, pause: [250, 500] },
    { name: "backs off after more failures", tookMs: 100, failures: 3, pause: [1000, 2000] },
    { name: "never backs off for longer than the interval", tookMs: 4000, failures: 50, pause: [2500, 5000] },
  ];
  for (const { name, tookMs, failures, pause } of cases) {
    it(name, () => {
      for (let seed = 0; seed < 100; seed += 1) {
        const ms = pauseMs({ pacing: "interval", everyMs: 5000, tookMs, failures }, seededRng(seed));
        expect(ms).to.be.within(...pause);
      }
    });
  }

  it("a pause counts from the end of the pass, and its backoff does not depend on the period", () => {
    const pace = { pacing: "pause", everyMs: 1000, tookMs: 900 } as const;
    expect(pauseMs({ ...pace, failures: 0 }, seededRng(1))).to.equal(1000);
    expect(pauseMs({ ...pace, failures: 50 }, seededRng(1))).to.be.within(5000, 10_000);
  });

  it("attempts three renewals within the Lease duration, even if every call times out", () => {
    const callTimeoutMs = 4000;
    for (let seed = 0; seed < 100; seed += 1) {
      const rng = seededRng(seed);
      let at = 0;
      for (let failures = 1; failures <= 2; failures += 1) {
        at +=
          callTimeoutMs +
          pauseMs({ pacing: "interval", everyMs: 5000, tookMs: callTimeoutMs, failures }, rng);
      }
      expect(at).to.be.below(15_000 - 5000);
    }
  });
});

describe("repeat", () => {
  const options = { name: "test", everyMs: 1, clock: systemClock, rng: systemRng, logger: silentLogger };

  it("continues after failures and stops when aborted", async () => {
    const stop = new AbortController();
    let passes = 0;
    const round = async (): Promise<void> => {
      passes += 1;
      if (passes === 5) stop.abort();
      if (passes % 2 === 0) throw new Error("even");
    };
    await repeat({ ...options, round }, stop.signal);
    expect(passes).to.equal(5);
  });

  it("logs a repeated failure once, and logs the recovery", async () => {
    const stop = new AbortController();
    const lines: string[] = [];
    const logger = {
      ...silentLogger,
      warn: (line: string) => void lines.push(line),
      info: (line: string) => void lines.push(line),
    };
    let passes = 0;
    const round = async (): Promise<void> => {
      passes += 1;
      if (passes <= 3) throw new Error("no API");
      stop.abort();
    };
    await repeat({ ...options, logger, round }, stop.signal);
    expect(lines).to.deep.equal(["reconciliation failed", "reconciliation succeeded again"]);
  });

  it("interrupts a long pause when aborted", async () => {
    const stop = new AbortController();
    const running = repeat({ ...options, everyMs: 3_600_000, round: async () => {} }, stop.signal);
    setImmediate(() => stop.abort());
    await running;
  });
});
