import type { NodeId } from "@cluster-os/identity";
import { silentLogger } from "@cluster-os/std";
import type { TimeAction } from "@cluster-os/time";
import { expect } from "chai";
import { TimeController } from "../src/time/time-controller.ts";

const HOUR_MS = 3_600_000;
const never = new AbortController().signal;

/** A server whose chrony steps the clock during a pause, if it has an outside source. */
function server(aheadMs: number | undefined, configured?: readonly string[]) {
  const world = {
    aheadMs,
    steps: true,
    isServer: true,
    isTrusted: false,
    others: [] as string[],
    offsetsMs: [] as number[],
    now: 0,
    measured: 0,
    warnings: [] as string[],
  };
  const state = { config: "", sources: "", isRunning: true };
  const time = new TimeController({
    self: "ed25519:9" as NodeId,
    configuredSources: configured,
    chrony: {
      observe: () => Promise.resolve({ ...state }),
      offered: () => Promise.resolve([]),
      fallbackPool: () => Promise.resolve("pool.example.org"),
      measure: () => {
        world.measured += 1;
        return Promise.resolve(world.aheadMs);
      },
      isPoolTrusted: () => Promise.resolve(world.isTrusted),
      setPoolTrusted: (isTrusted: boolean) => Promise.resolve(void (world.isTrusted = isTrusted)),
      act: (action: TimeAction) => {
        if (action.kind === "write-config") state.config = action.text;
        if (action.kind === "write-sources") state.sources = action.text;
        return Promise.resolve();
      },
    },
    view: {
      selfAddress: "10.86.0.1",
      addressPlan: { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" },
      isServer: () => world.isServer,
      otherServers: () => world.others,
    },
    clocks: { offsetsMs: () => world.offsetsMs, now: () => world.now },
    logger: {
      ...silentLogger,
      info: () => undefined,
      warn: (text: string) => void world.warnings.push(text),
    },
    pause: (ms) => {
      world.now += ms;
      if (world.steps && state.sources.includes("prefer")) world.aheadMs = 0;
      return Promise.resolve();
    },
  });
  return { world, time, hasPool: () => state.sources.includes("pool pool.example.org ") };
}

describe("a server and the public pool", () => {
  for (const [name, aheadMs, hasPool] of [
    ["follows it with a correct clock", 20, true],
    ["follows it three minutes back", 180_000, true],
    ["follows it forward", -14 * HOUR_MS, true],
    ["does not follow it five minutes back", 300_000, false],
    ["does not follow it ten years back", 87_600 * HOUR_MS, false],
    ["does not follow it before it has responded", undefined, false],
  ] as const) {
    it(name, async () => {
      const node = server(aheadMs);
      await node.time.round(never);
      expect(node.hasPool()).to.equal(hasPool);
    });
  }

  it("stays ahead after an offline cluster bootstrap, and logs the offset and the remedy", async () => {
    const { world, time, hasPool } = server(undefined);
    await time.beforeBootstrap(never);
    expect(world.now).to.equal(0);
    world.aheadMs = 14 * HOUR_MS;
    for (let pass = 0; pass < 3; pass += 1) await time.round(never);
    expect(hasPool()).to.equal(false);
    expect(world.warnings).to.have.length(1);
    expect(world.warnings[0]).to.include("14 h ahead").and.include("timeSources: [pool.example.org]");
  });

  it("does not follow it while another server is ahead or does not respond", async () => {
    const { world, time, hasPool } = server(0);
    world.others = ["10.86.0.2"];
    for (const offsetsMs of [[], [], [-HOUR_MS], [0]]) {
      expect(hasPool()).to.equal(false);
      Object.assign(world, { offsetsMs, now: world.now + HOUR_MS });
      await time.round(never);
    }
    expect(hasPool()).to.equal(true);
  });

  it("keeps it after a boot with a wrong clock, until it stops being a server", async () => {
    const { world, time, hasPool } = server(HOUR_MS);
    world.isTrusted = true;
    await time.round(never);
    expect(hasPool()).to.equal(true);
    for (const isServer of [false, true]) {
      world.isServer = isServer;
      await time.round(never);
      expect(hasPool()).to.equal(false);
    }
  });

  it("follows timeSources without a check", async () => {
    const { world, time } = server(HOUR_MS, ["ntp.example.org"]);
    await time.round(never);
    expect(world).to.deep.include({ measured: 0, warnings: [] });
  });
});

describe("bootstrapping a cluster", () => {
  for (const configured of [undefined, ["ntp.example.org"]]) {
    it(`waits until ${configured ? "timeSources" : "the pool"} has corrected the clock`, async () => {
      const { world, time, hasPool } = server(14 * HOUR_MS, configured);
      await time.beforeBootstrap(never);
      expect(world.aheadMs).to.equal(0);
      expect(hasPool()).to.equal(configured === undefined);
    });
  }

  it("does not wait with a correct clock, or without a source", async () => {
    for (const { world, time } of [server(20), server(HOUR_MS, [])]) {
      await time.beforeBootstrap(never);
      expect(world.now).to.equal(0);
    }
  });

  it("waits once, and removes a pool that has not corrected the clock by then", async () => {
    const { world, time, hasPool } = server(14 * HOUR_MS);
    world.steps = false;
    await time.beforeBootstrap(never);
    await time.beforeBootstrap(never);
    expect(world.now).to.equal(30_000);
    expect(hasPool()).to.equal(false);
  });
});
