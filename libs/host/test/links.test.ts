import { once } from "node:events";
import { mock } from "node:test";
import { expect } from "chai";
import { programLines, programOutput, runProgram } from "../src/index.ts";

describe("programLines", () => {
  it("passes each line only to the subscribers that accept it, even if it arrives in pieces", async () => {
    const where = programLines("sh", ["-c", "printf 'one\\ntw'; sleep 0.1; echo o; exec sleep 30"]);
    const lines: string[] = [];
    const last = Promise.withResolvers<void>();
    let fired = 0;
    let firedByLines = 0;
    // Subscribers are called in order, so the outer two count what each line causes in the middle one.
    using _before = where(() => ((fired = 0), false))(() => undefined);
    using _selective = where((line) => line === "one")(() => void (fired += 1));
    using _after = where((line) => {
      firedByLines += fired;
      if (lines.push(line) === 2) last.resolve();
      return false;
    })(() => undefined);
    await last.promise;
    expect({ lines, firedByLines }).to.deep.equal({ lines: ["one", "two"], firedByLines: 1 });
  }).timeout(20_000);

  it("reports a program that keeps exiting, and restarts it less and less often", async function () {
    this.timeout(20_000);
    const pauses: number[] = [];
    const capped = Promise.withResolvers<void>();
    const realTimeout = setTimeout;
    // Shortens the pauses before restarts, which are the only timers of 5 s or more here.
    const timers = mock.method(globalThis, "setTimeout", (run: () => void, ms: number, ...args: []) => {
      if (ms < 5000) return realTimeout(run, ms, ...args);
      if (pauses.push(ms) === 6) capped.resolve();
      return realTimeout(run, 1, ...args);
    });
    try {
      const warned = once(process, "warning");
      using _subscription = programOutput("sh", ["-c", "echo $((6 * 7)) >&2; exit 1"])(() => undefined);
      await capped.promise;
      expect(String((await warned)[0])).to.match(/exit code 1.* 42/s);
      expect(pauses).to.deep.equal([5000, 10_000, 20_000, 40_000, 50_000, 50_000]);
    } finally {
      timers.mock.restore();
    }
  });
});

describe("linkChanged", () => {
  it("fires for a new address, and lets the process exit after the last subscriber", async () => {
    const script = `
      import { linkChanged, runProgram } from ${JSON.stringify(import.meta.resolve("../src/index.ts"))};
      let fired = Promise.withResolvers();
      const subscription = linkChanged(() => fired.resolve());
      await fired.promise;
      fired = Promise.withResolvers();
      let isSeen = false;
      void fired.promise.then(() => (isSeen = true));
      for (let host = 1; !isSeen && host < 250; host += 1) await runProgram("ip", ["address", "add", "192.0.2." + host, "dev", "lo"]);
      await fired.promise;
      subscription[Symbol.dispose]();
      console.log("fired");`;
    const node = [
      process.execPath,
      "--conditions=@cluster-os/source",
      "--input-type=module",
      "--eval",
      script,
    ];
    expect(
      await runProgram("unshare", ["--net", "--map-root-user", ...node], { timeoutMs: 50_000 }),
    ).to.equal("fired");
  }).timeout(60_000);
});
