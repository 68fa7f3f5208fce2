import type { NodeId } from "@cluster-os/identity";
import { silentLogger, Timeouts } from "@cluster-os/std";
import type { TimeAction, TimeObserved } from "@cluster-os/time";
import { expect } from "chai";
import { ClockWatch, type OtherServer } from "../src/time/clock-watch.ts";
import { TimeController, type Chrony } from "../src/time/time-controller.ts";

const SERVERS: readonly OtherServer[] = [1, 2].map((index) => ({
  nodeId: `ed25519:${index}` as NodeId,
  name: `n-${index}`,
  meshAddress: `10.86.0.${index}`,
}));
const never = new AbortController().signal;

/** Creates a watch over two servers with these clock offsets. A server marked "unresponsive" fails the query. */
function watchOver(offsets: (number | "unresponsive")[]) {
  const time = { now: 0 };
  const watch = new ClockWatch({
    servers: () => SERVERS,
    measureOffset: ({ name }) => {
      const offset = offsets[Number(name.slice(2)) - 1];
      return typeof offset === "number" ? Promise.resolve(offset) : Promise.reject(new Error("unresponsive"));
    },
    now: () => time.now,
    timeouts: Timeouts.DEFAULT,
  });
  return { watch, time, offsets };
}

describe("ClockWatch", () => {
  it("allows operations that issue certificates while the clocks agree", async () => {
    const { watch } = watchOver([20, -900]);
    expect(await watch.mayStart(never)).to.equal(true);
    expect(watch.isAwaited).to.equal(false);
    expect(watch.offsets).to.deep.equal([
      { name: "n-1", offsetMs: 20 },
      { name: "n-2", offsetMs: -900 },
    ]);
  });

  it("stops waiting for an unresponsive server even if the operation is cancelled", async () => {
    const { watch, time } = watchOver([20, "unresponsive"]);
    await watch.mayStart(never);
    expect(watch.isIncomplete).to.equal(true);
    time.now = 16_000;
    expect(watch.isIncomplete).to.equal(false);
  });

  it("waits indefinitely while a clock is an hour off, and continues once it is set", async () => {
    const { watch, time, offsets } = watchOver([3_600_000, 3_599_000]);
    for (time.now = 0; time.now < 600_000; time.now += 60_000)
      expect(await watch.mayStart(never)).to.equal(false);
    expect(watch.isAwaited).to.equal(true);
    offsets.splice(0, 2, 12, 4);
    expect(await watch.mayStart(never)).to.equal(true);
    expect(watch.isAwaited).to.equal(false);
  });

  it("lets the clock be set before bootstrapping a cluster, but not before joining one", async () => {
    const { watch, offsets } = watchOver([3_600_000, 3_600_000]);
    watch.onBootstrap(() => Promise.resolve(void offsets.fill(0)));
    expect(await watch.mayStart(never)).to.equal(false);
    expect(await watch.mayStart(never, true)).to.equal(true);
  });

  it("waits a limited time for a server that does not respond yet", async () => {
    const { watch, time } = watchOver([5, "unresponsive"]);
    expect(await watch.mayStart(never)).to.equal(false);
    time.now = 14_000;
    expect(await watch.mayStart(never)).to.equal(false);
    expect(watch.isIncomplete).to.equal(true);
    time.now = 16_000;
    expect(await watch.mayStart(never)).to.equal(true);
    expect(watch.isIncomplete).to.equal(false);
  });
});

class FakeChrony implements Chrony {
  state: TimeObserved = { config: undefined, sources: undefined, isRunning: false };
  readonly actions: string[] = [];

  observe = () => Promise.resolve(this.state);
  offered = () => Promise.resolve(["10.0.0.1"]);
  act = (action: TimeAction) => {
    this.actions.push(action.kind);
    if (action.kind === "write-config") this.state = { ...this.state, config: action.text };
    if (action.kind === "write-sources") this.state = { ...this.state, sources: action.text };
    if (action.kind === "restart") this.state = { ...this.state, isRunning: true };
    return Promise.resolve();
  };
}

describe("TimeController", () => {
  const self = "ed25519:9" as NodeId;
  const plan = { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" };
  function controller(configured?: readonly string[]) {
    const chrony = new FakeChrony();
    const view = {
      selfAddress: undefined as string | undefined,
      addressPlan: undefined as typeof plan | undefined,
      isServer: () => true,
      otherServers: () => ["10.86.0.2"],
    };
    const time = new TimeController({
      chrony,
      self,
      view,
      configuredSources: configured,
      logger: silentLogger,
    });
    return { chrony, view, time };
  }

  it("acts once for each change, and not at all without one", async () => {
    const { chrony, view, time } = controller();
    await time.round(never);
    expect(chrony.state.sources).to.include("server 10.0.0.1 iburst prefer");
    view.selfAddress = "10.86.0.9";
    view.addressPlan = plan;
    await time.round(never);
    expect(chrony.state.config).to.include("bindaddress 10.86.0.9");
    const { length } = chrony.actions;
    for (let pass = 0; pass < 3; pass += 1) await time.round(never);
    expect(chrony.actions).to.have.length(length);
  });

  it("prefers the config file's sources to those that DHCP offers", async () => {
    const { chrony, time } = controller(["ntp.example.org"]);
    await time.round(never);
    expect(chrony.state.sources).to.equal(
      "server ntp.example.org iburst prefer\nserver 10.86.0.2 iburst minpoll 4 maxpoll 6\n",
    );
  });

  function server(configured?: readonly string[]) {
    const world = { offsetsMs: [] as number[], now: 0, offered: [] as string[], isServer: true, saved: 0 };
    const chrony = Object.assign(new FakeChrony(), {
      offered: () => Promise.resolve(world.offered),
      fallbackPool: () => Promise.resolve("pool.example.org"),
      isPoolTrusted: () => Promise.resolve(true),
      saveClock: () => Promise.resolve(void (world.saved += 1)),
    });
    const view = {
      isLoaded: true,
      selfAddress: "10.86.0.1",
      addressPlan: plan,
      isServer: () => world.isServer,
      otherServers: () => ["10.86.0.2"],
    };
    const clocks = { offsetsMs: () => world.offsetsMs, now: () => world.now };
    const time = new TimeController({
      chrony,
      self,
      view,
      configuredSources: configured,
      clocks,
      logger: silentLogger,
    });
    return { world, chrony, view, time };
  }

  it("a returning server follows the others until it has their time, and then keeps serving", async () => {
    const { world, chrony, time } = server();
    for (const [now, offsetsMs, serves] of [
      [0, [], false],
      [60_000, [-3_600_000], false],
      [65_000, [20], true],
      [70_000, [-3_600_000], true],
    ] as const) {
      Object.assign(world, { now, offsetsMs });
      await time.round(never);
      expect(chrony.state.config, `at ${now}`).to.include(serves ? "orphan" : "port 0");
      expect(time.isCatchingUp).to.equal(!serves);
    }
    expect(world.saved).to.equal(4);
  });

  for (const [name, configured, change, hasPool] of [
    ["a server without any source uses the pool", undefined, {}, true],
    ["an empty timeSources turns the pool off", [], {}, false],
    ["a DHCP offer replaces the pool", undefined, { offered: ["10.0.0.1"] }, false],
    ["a worker leaves the pool to the servers", undefined, { isServer: false }, false],
  ] as const) {
    it(name, async () => {
      const { world, chrony, time } = server(configured);
      Object.assign(world, change);
      await time.round(never);
      expect(chrony.state.sources?.includes("pool pool.example.org ")).to.equal(hasPool);
    });
  }

  it("changes nothing until the node's state is read", async () => {
    const { chrony, view, time } = server();
    view.isLoaded = false;
    await time.round(never);
    expect(chrony.actions).to.deep.equal([]);
  });

  it("leaves chrony unchanged while there is no time source", async () => {
    const { chrony, time } = controller([]);
    await time.round(never);
    expect(chrony.actions).to.deep.equal([]);
  });
});
