import { expect } from "chai";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { Notifier } from "../src/trigger.ts";
import { Loop, whenChanged } from "../src/drivers/loop.ts";

const common = { name: "test", clock: systemClock, rng: seededRng(1), logger: silentLogger };

describe("Loop", () => {
  it("never loses a poke, and never overlaps passes", async () => {
    let passes = 0;
    let running = 0;
    const round = async (): Promise<void> => {
      running += 1;
      expect(running).to.equal(1);
      await new Promise((resolve) => setImmediate(resolve));
      passes += 1;
      running -= 1;
    };
    await using loop = new Loop({ ...common, round, everyMs: 60_000 });
    await waitFor(() => passes === 1, { what: "the first pass", timeoutMs: 8000, everyMs: 1 });
    loop.poke();
    await waitFor(() => passes === 2, { what: "the poked pass", timeoutMs: 8000, everyMs: 1 });
    loop.poke();
    loop.poke();
    await waitFor(() => passes >= 3, { what: "the next poked pass", timeoutMs: 8000, everyMs: 1 });
  });

  it("runs again after an event that arrives during a pass, and unsubscribes when it stops", async () => {
    const changes = new Notifier();
    let passes = 0;
    const round = (): Promise<void> => {
      passes += 1;
      if (passes === 1) changes.notify();
      return Promise.resolve();
    };
    const loop = new Loop({ ...common, round, triggers: [changes.trigger] });
    await waitFor(() => passes === 2, { what: "the triggered pass", timeoutMs: 8000, everyMs: 1 });
    await loop[Symbol.asyncDispose]();
    expect(changes.hasSubscribers).to.equal(false);
  });

  it("pauses between the passes of a loop that triggers itself", async () => {
    const changes = new Notifier();
    const starts: number[] = [];
    const round = (): Promise<void> => {
      starts.push(performance.now());
      changes.notify();
      return Promise.resolve();
    };
    await using _loop = new Loop({ ...common, round, triggers: [changes.trigger] });
    await waitFor(() => starts.length >= 4, { what: "four passes", timeoutMs: 8000, everyMs: 5 });
    expect(starts[3]! - starts[0]!).to.be.above(150);
  });

  it("continues after a pass that throws", async () => {
    let passes = 0;
    const round = (): Promise<void> => {
      passes += 1;
      return passes === 1 ? Promise.reject(new Error("once")) : Promise.resolve();
    };
    await using _loop = new Loop({ ...common, round, everyMs: 1 });
    await waitFor(() => passes > 2, { what: "passes after the failure", timeoutMs: 8000, everyMs: 5 });
  });

  it("skips the pause if it is stopped during a pass that still succeeds", async () => {
    const round = (signal: AbortSignal): Promise<void> =>
      new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
    const loop = new Loop({ ...common, everyMs: 3_600_000, round });
    await loop[Symbol.asyncDispose]();
  });

  it("stops a pass in flight", async () => {
    let reason: unknown;
    const loop = new Loop({
      ...common,
      everyMs: 1,
      round: (signal) =>
        new Promise((_, reject) => {
          signal.addEventListener("abort", () => {
            reason = signal.reason;
            reject(signal.reason as Error);
          });
        }),
    });
    await loop[Symbol.asyncDispose]();
    expect(reason).to.be.instanceOf(Error);
  });
});

describe("whenChanged", () => {
  it("acts on the first value and on each change, but not on a deeply equal value", async () => {
    let key = 0;
    const acted: number[] = [];
    const round = whenChanged(
      () => [{ key: Uint8Array.of(key) }],
      () => acted.push(key),
    );
    for (key of [1, 1, 2, 2, 1]) await round();
    expect(acted).to.deep.equal([1, 2, 1]);
  });
});
