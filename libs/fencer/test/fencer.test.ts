import { readFile } from "node:fs/promises";
import { getPriority, hostname } from "node:os";
import { expect } from "chai";
import { bootTimeMs } from "../src/index.ts";
import { FencerHarness, stateOf } from "./harness.ts";

const LEASE_MS = 1200;
/** A deadline that no test waits for. */
const LONG_MS = 50_000;
/** How late a process may be killed on a busy host, where the kernel also has to wait for a CPU. */
const LATE_MS = 1000;
const isRoot = process.getuid?.() === 0;

const renewLease = async (bench: FencerHarness, leaseMs: number, epoch = 1): Promise<number> => {
  const deadlineMs = bootTimeMs() + leaseMs;
  const { refused } = await bench.client.extend(epoch, deadlineMs);
  expect(refused).to.equal(undefined);
  return deadlineMs;
};

const SUPERVISED = { options: ["--grace-ms", "0"], program: ["/bin/sleep", "600"], restarts: true };

const untilStarted = (bench: FencerHarness): Promise<number> =>
  bench.untilSetUp("the program's start", async () => (await bench.client.status()).pid || undefined);

/** The first response after `ms` must show no program. A slow host only delays that response. */
const expectStoppedAfter = async (bench: FencerHarness, pid: number, ms: number): Promise<void> => {
  const endMs = bootTimeMs() + ms;
  await bench.until("the end of the lease", () => bootTimeMs() > endMs);
  expect(await bench.until("a response", () => bench.client.status())).to.include({ state: "waiting" });
  await bench.untilGone(pid);
};

describe("fencer", function () {
  this.timeout(60_000);

  it("does not start the program before the first lease", async () => {
    await using bench = await FencerHarness.open();
    expect(await bench.client.status()).to.include({ state: "waiting", pid: 0, epoch: 0, starts: 0 });
  });

  it("keeps the same process running while the lease is renewed", async () => {
    await using bench = await FencerHarness.open();
    await renewLease(bench, LONG_MS);
    const pid = await bench.untilRunning();
    await renewLease(bench, LONG_MS);
    expect(await bench.client.status()).to.include({ state: "running", pid, epoch: 1, starts: 1 });
  });

  it("sends SIGTERM a grace period before the deadline, so that the program can save its state, and then waits", async () => {
    await using bench = await FencerHarness.open({ options: ["--grace-ms", String(LONG_MS - 700)] });
    const { pid } = await bench.client.extend(1, bootTimeMs() + LONG_MS);
    await bench.untilGone(pid);
    const after = await bench.until("waiting", async () => {
      const status = await bench.client.status();
      return status.state === "waiting" && status;
    });
    expect(after).to.deep.include({ pid: 0, lastExit: { code: 0, signal: 15 }, starts: 1 });
  });

  it("kills a program that ignores SIGTERM, and starts it again with a new lease", async () => {
    await using bench = await FencerHarness.open({
      options: ["--grace-ms", "500"],
      program: ["/bin/sh", "-c", "trap '' TERM; exec sleep 60"],
      restarts: true,
    });
    const { starts } = await bench.until("a kill that the fencer survives", async () => {
      const status = await bench.client.status();
      if (status.lastExit.signal === 9) return status;
      if (status.state === "waiting") await renewLease(bench, LEASE_MS);
      return false;
    });
    await renewLease(bench, LONG_MS);
    expect(await bench.client.status()).to.include({ state: "running", starts: starts + 1 });
  });

  it("restarts a program that dies", async () => {
    await using bench = await FencerHarness.open();
    await renewLease(bench, LONG_MS);
    const pid = await bench.untilRunning();
    process.kill(pid, "SIGKILL");
    const next = await bench.until("another process", async () => {
      const status = await bench.client.status();
      return status.starts === 2 && status;
    });
    expect(next).to.deep.include({ state: "running", lastExit: { code: 0, signal: 9 } });
    expect(next.pid).not.to.equal(pid);
  });

  it("stops the program and exits on SIGTERM", async () => {
    await using bench = await FencerHarness.open();
    await renewLease(bench, LONG_MS);
    const pid = await bench.untilRunning();
    bench.fencer.kill("SIGTERM");
    await bench.untilGone(pid);
    await bench.until("the fencer's exit", () => bench.fencer.exitCode === 0);
  });

  for (const { name, options, expected } of [
    { name: "the real host name without an alias", options: [], expected: hostname() },
    { name: "the alias as its host name", options: ["--alias", "slurmctl"], expected: "slurmctl" },
  ]) {
    it(`gives the program ${name}`, async function () {
      if (!isRoot) return this.skip();
      const { mkdtemp, rm } = await import("node:fs/promises");
      const directory = await mkdtemp("/tmp/fencer-alias-");
      try {
        const script = `uname -n >${directory}/new; mv ${directory}/new ${directory}/name; exec sleep 60`;
        await using bench = await FencerHarness.open({ options, program: ["/bin/sh", "-c", script] });
        await renewLease(bench, LONG_MS);
        const seen = await bench.until("a name", () =>
          readFile(`${directory}/name`, "utf8").catch(() => undefined),
        );
        expect(seen.trim()).to.equal(expected);
        expect(hostname()).not.to.equal("slurmctl");
      } finally {
        await rm(directory, { recursive: true });
      }
    });
  }
});

describe("fencer: the program's priority", () => {
  it("is the one that the fencer was started with", async () => {
    await using bench = await FencerHarness.open({ wrapper: ["nice", "-n", "7"] });
    await renewLease(bench, LONG_MS);
    const pid = await bench.untilRunning();
    expect(getPriority(pid)).to.equal(7);
  }).timeout(60_000);
});

describe("fencer: rejected extensions", function () {
  this.timeout(60_000);

  const cases: readonly { name: string; epoch: number; inMs: number; refused: string }[] = [
    {
      name: "a deadline in the past, as from a delayed request",
      epoch: 2,
      inMs: -1,
      refused: "has passed",
    },
    { name: "a deadline more than a minute ahead", epoch: 2, inMs: 61_000, refused: "too far ahead" },
    { name: "an older epoch", epoch: 1, inMs: LONG_MS, refused: "is older" },
    { name: "a newer epoch while the program runs", epoch: 3, inMs: LONG_MS, refused: "another epoch" },
  ];
  for (const { name, epoch, inMs, refused } of cases) {
    it(name, async () => {
      await using bench = await FencerHarness.open();
      await renewLease(bench, LONG_MS, 2);
      const before = await bench.client.status();
      expect((await bench.client.extend(epoch, bootTimeMs() + inMs)).refused).to.include(refused);
      const after = await bench.client.status();
      expect(after).to.deep.equal({ ...before, nowMs: after.nowMs });
    });
  }

  it("an epoch that was stopped", async () => {
    await using bench = await FencerHarness.open();
    await renewLease(bench, LONG_MS, 2);
    const { pid } = await bench.client.status();
    await bench.client.stop(2);
    await bench.untilGone(pid);
    for (const epoch of [1, 2])
      expect((await bench.client.extend(epoch, bootTimeMs() + LONG_MS)).refused).to.include("was released");
    await renewLease(bench, LONG_MS, 3);
    expect(await bench.client.status()).to.include({ state: "running", epoch: 3 });
  });

  it("a malformed request", async () => {
    await using bench = await FencerHarness.open();
    expect((await bench.client.extend(1.5, bootTimeMs() + 1000)).refused).to.include("unknown request");
    expect(await bench.client.status()).to.include({ state: "waiting" });
  });
});

describe("fencer: the program never runs after the deadline, whichever process is frozen or killed", function () {
  this.timeout(600_000);

  /** Asserts that the last heartbeat, by the program's own timestamps, is at most `LATE_MS` after the deadline. */
  const expectNothingAfter = async (bench: FencerHarness, pid: number, deadlineMs: number): Promise<void> => {
    expect(Math.max(...(await bench.heartbeatTimes(pid)))).to.be.at.most(deadlineMs + LATE_MS);
  };

  it("the agent is killed", async () => {
    await using bench = await FencerHarness.open(SUPERVISED);
    const agent = bench.agent(LEASE_MS);
    const pid = await untilStarted(bench);
    agent.kill("SIGKILL");
    await bench.untilGone(agent.pid ?? 0);
    await expectStoppedAfter(bench, pid, LEASE_MS);
  });

  it("the agent is frozen for twice the lease, and resumed", async () => {
    await using bench = await FencerHarness.open(SUPERVISED);
    const agent = bench.agent(LEASE_MS);
    const pid = await untilStarted(bench);
    agent.kill("SIGSTOP");
    await bench.until("the freeze", async () => (await stateOf(agent.pid ?? 0)) === "T");
    await expectStoppedAfter(bench, pid, 2 * LEASE_MS);
    // The real node-agent renews its Lease in the API first. This one does not, so it extends the deadline again.
    agent.kill("SIGCONT");
    expect(await untilStarted(bench)).not.to.equal(pid);
  });

  it("the fencer is frozen: the kernel kills both it and the program", async () => {
    await using bench = await FencerHarness.open({ options: ["--grace-ms", "0"], restarts: true });
    const { fencer, pid, deadlineMs } = await bench.freezeWhileRunning(LEASE_MS);
    await bench.untilGone(pid);
    await bench.until("the fencer's exit", () => fencer.signalCode === "SIGKILL");
    await expectNothingAfter(bench, pid, deadlineMs);
  });

  it("both are frozen: the kernel kills them before they can resume", async () => {
    await using bench = await FencerHarness.open({ options: ["--grace-ms", "0"], restarts: true });
    const { fencer, pid, deadlineMs } = await bench.freezeWhileRunning(3 * LEASE_MS);
    process.kill(pid, "SIGSTOP");
    await bench.until("the stop", async () => (await stateOf(pid)) !== "S" && (await stateOf(pid)) !== "R");
    const heartbeats = (await bench.heartbeatTimes(pid)).length;
    await bench.untilGone(pid);
    await bench.until("the fencer's exit", () => fencer.signalCode === "SIGKILL");
    expect((await bench.heartbeatTimes(pid)).length).to.equal(heartbeats);
    expect(bootTimeMs()).to.be.at.least(deadlineMs - 20);
  });

  it("the fencer is killed", async () => {
    await using bench = await FencerHarness.open();
    await renewLease(bench, LONG_MS);
    const pid = await bench.untilRunning();
    bench.fencer.kill("SIGKILL");
    await bench.untilGone(pid);
  });

  it("the program called exec: it still dies with the fencer", async () => {
    const script = "sleep 0.1; exec sleep 60";
    await using bench = await FencerHarness.open({ program: ["/bin/sh", "-c", script] });
    await renewLease(bench, LONG_MS);
    const { pid } = await bench.client.status();
    await bench.until("the other program", async () =>
      (await readFile(`/proc/${pid}/comm`, "utf8")).startsWith("sleep"),
    );
    bench.fencer.kill("SIGKILL");
    await bench.untilGone(pid);
  });

  it("the host was suspended: the deadline includes suspended time", async function () {
    if (!isRoot) return this.skip();
    // A time namespace that simulates a 30 s suspend: CLOCK_BOOTTIME is that far ahead of CLOCK_MONOTONIC.
    const slept = ["unshare", "--time", "--boottime", "30"];
    await using bench = await FencerHarness.open({
      wrapper: [...slept, "--kill-child", "--"],
      options: ["--grace-ms", "0"],
    });
    const { nowMs } = await bench.client.status();
    expect(nowMs - bootTimeMs()).to.be.within(25_000, 35_000);
    expect((await bench.client.extend(1, nowMs)).refused).to.include("has passed");
    const { pid } = await bench.renewUntilRunning(LEASE_MS);
    await bench.untilGone(pid);
  });
});
