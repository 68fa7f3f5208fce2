import { expect } from "chai";
import { seededRng, silentLogger, type Logger } from "@cluster-os/std";
import { delay, systemClock, waitFor } from "@cluster-os/std/drivers";
import { again, DONE, NO_METRICS, TerminalError, type Reconcile, type ResultKind } from "../src/index.ts";
import { Controller, type ControllerOptions } from "../src/drivers/index.ts";

function controllerOf(reconcile: Reconcile, options: Partial<ControllerOptions> = {}): Controller {
  const rng = seededRng(1);
  const common = { name: "test", clock: systemClock, rng, logger: silentLogger };
  const controller = new Controller({ ...common, reconcile, ...options });
  controller.start();
  return controller;
}

const within = (what: string) => ({ what, timeoutMs: 5000, everyMs: 1 });

/** A promise that stays pending until `open` is called. */
function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { opened: promise, open: resolve };
}

describe("Controller", () => {
  it("reconciles every key, never concurrently with itself, and within the concurrency limit", async () => {
    const running = new Set<string>();
    const seen = new Map<string, number>();
    let most = 0;
    await using controller = controllerOf(
      async (key) => {
        expect(running.has(key), key).to.equal(false);
        running.add(key);
        most = Math.max(most, running.size);
        await delay(1);
        running.delete(key);
        seen.set(key, (seen.get(key) ?? 0) + 1);
      },
      { concurrency: 3 },
    );
    const keys = Array.from({ length: 20 }, (_, index) => `key-${index}`);
    for (const key of [...keys, ...keys]) controller.enqueue(key);
    await waitFor(() => seen.size === keys.length && running.size === 0, within("all keys"));
    expect(most).to.equal(3);
    expect(Math.max(...seen.values())).to.be.at.most(2);
  });

  it("reconciles a key once more if it is enqueued while it runs", async () => {
    const first = gate();
    let calls = 0;
    await using controller = controllerOf(async () => {
      calls += 1;
      if (calls === 1) await first.opened;
    });
    controller.enqueue("a");
    await waitFor(() => calls === 1, within("the first reconcile"));
    controller.enqueue("a");
    controller.enqueue("a");
    first.open();
    await waitFor(() => calls === 2, within("the second reconcile"));
  });

  it("does not reconcile keys before start() or before their delay", async () => {
    const seen: string[] = [];
    const controller = new Controller({
      name: "test",
      clock: systemClock,
      rng: seededRng(1),
      logger: silentLogger,
      reconcile: (key) => Promise.resolve(void seen.push(key)),
    });
    await using _stopped = controller;
    controller.enqueue("late", { afterMs: 30 });
    controller.enqueue("soon");
    await delay(1);
    expect(seen).to.deep.equal([]);
    controller.start();
    await waitFor(() => seen.length === 2, within("both"));
    expect(seen).to.deep.equal(["soon", "late"]);
  });

  it("requeues a key when the reconcile requests it", async () => {
    let calls = 0;
    await using controller = controllerOf(() => Promise.resolve((calls += 1) < 3 ? again(1) : DONE));
    controller.enqueue("a");
    await waitFor(() => calls === 3, within("the third reconcile"));
    await delay(10);
    expect(calls).to.equal(3);
  });

  // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- the test rejects with values that are not errors
  const rejected = (thrown: unknown): Promise<never> => Promise.reject(thrown);
  const throws: readonly { readonly name: string; readonly reconcile: () => unknown }[] = [
    { name: "rejects", reconcile: () => Promise.reject(new Error("refused")) },
    {
      name: "throws before its first await",
      reconcile: () => {
        throw new Error("at once");
      },
    },
    { name: "rejects with undefined", reconcile: () => rejected(undefined) },
    { name: "rejects with an unprintable value", reconcile: () => rejected(Object.create(null)) },
    {
      name: "returns an invalid delay",
      reconcile: () => Promise.resolve({ kind: "again", afterMs: Number.NaN }),
    },
    { name: "returns an empty object", reconcile: () => Promise.resolve({}) },
  ];
  for (const { name, reconcile } of throws) {
    it(`retries a reconcile that ${name}`, async () => {
      let calls = 0;
      await using controller = controllerOf(() => {
        calls += 1;
        return calls < 3 ? (reconcile() as Promise<void>) : Promise.resolve();
      });
      controller.enqueue("a");
      await waitFor(() => calls === 3, within("the third reconcile"));
      await delay(20);
      expect(calls).to.equal(3);
    });
  }

  it("does not retry a terminal error until the key is enqueued again", async () => {
    const results: ResultKind[] = [];
    let calls = 0;
    await using controller = controllerOf(
      () => {
        calls += 1;
        return calls === 1 ? Promise.reject(new TerminalError("no such thing")) : Promise.resolve();
      },
      { metrics: { ...NO_METRICS, result: (kind) => results.push(kind) } },
    );
    controller.enqueue("a");
    await waitFor(() => calls === 1, within("the first reconcile"));
    await delay(30);
    expect(calls).to.equal(1);
    controller.enqueue("a");
    await waitFor(() => results.length === 2, within("the second reconcile"));
    expect(results).to.deep.equal(["terminal-error", "success"]);
  });

  it("aborts a reconcile that times out, logs the reason, and retries", async () => {
    const lines: string[] = [];
    const logger: Logger = {
      ...silentLogger,
      warn: (_, fields) => lines.push(String(fields?.["error"])),
      child: () => logger,
    };
    let calls = 0;
    await using controller = controllerOf(
      async (_, signal) => {
        calls += 1;
        if (calls === 1) await delay(60_000, signal);
      },
      { timeoutMs: 20, logger },
    );
    controller.enqueue("a");
    await waitFor(() => calls === 2, within("the second reconcile"));
    expect(lines).to.deep.equal(["test a took longer than 0.02 s"]);
    expect(controller.isHealthy).to.equal(true);
  });

  it("is unhealthy while a reconcile ignores its abort signal, and continues with the other workers", async () => {
    const stuck = gate();
    const seen: string[] = [];
    await using controller = controllerOf(
      async (key) => {
        if (key === "stuck" && !seen.includes("free")) await stuck.opened;
        seen.push(key);
      },
      { timeoutMs: 5, stuckAfterMs: 5, concurrency: 2 },
    );
    controller.enqueue("stuck");
    controller.enqueue("free");
    await waitFor(() => seen.includes("free"), within("the other key"));
    await waitFor(() => !controller.isHealthy, within("being unhealthy"));
    stuck.open();
    await waitFor(() => controller.isHealthy, within("being healthy"));
  });

  it("processes ready keys before it stops, and drops delayed keys", async () => {
    const seen: string[] = [];
    const controller = controllerOf(async (key) => {
      await delay(1);
      seen.push(key);
      return again(1);
    });
    for (const key of ["a", "b", "c"]) controller.enqueue(key);
    controller.enqueue("later", { afterMs: 60_000 });
    const stopping = controller.stop(5000);
    controller.enqueue("too late");
    await stopping;
    expect(seen).to.deep.equal(["a", "b", "c"]);
    await delay(10);
    expect(seen).to.have.length(3);
  });

  it("aborts reconciles after the grace period, and does not wait forever", async () => {
    let reason: unknown;
    const controller = controllerOf(
      async (key, signal) => {
        if (key === "ignores-abort") return new Promise(() => {});
        await delay(60_000, signal).catch((error: unknown) => (reason = error));
      },
      { concurrency: 2 },
    );
    controller.enqueue("ignores-abort");
    controller.enqueue("listens");
    await delay(1);
    await controller.stop(20);
    expect(String(reason)).to.contain("test stops");
  });

  it("can be stopped before it was started, and twice", async () => {
    const controller = new Controller({
      name: "test",
      clock: systemClock,
      rng: seededRng(1),
      logger: silentLogger,
      reconcile: () => Promise.reject(new Error("must not run")),
    });
    controller.enqueue("a");
    await controller.stop(1000);
    await controller.stop(1000);
    expect(() => controller.start()).to.throw("starts once");
  });

  it("reports the duration and result of each reconcile", async () => {
    const results: ResultKind[] = [];
    const took: number[] = [];
    const metrics = {
      ...NO_METRICS,
      result: (kind: ResultKind) => results.push(kind),
      worked: (ms: number) => took.push(ms),
    };
    let calls = 0;
    await using controller = controllerOf(
      async () => {
        calls += 1;
        await delay(10);
        if (calls === 1) throw new Error("once");
        return calls === 2 ? again(1) : DONE;
      },
      { metrics },
    );
    controller.enqueue("a");
    await waitFor(() => took.length === 3, within("three reconciles"));
    expect(results).to.deep.equal(["error", "requeue-after", "success"]);
    expect(took.every((ms) => ms >= 9)).to.equal(true);
  });
});
