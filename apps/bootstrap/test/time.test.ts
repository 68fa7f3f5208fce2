import type { NodeId } from "@cluster-os/identity";
import { silentLogger } from "@cluster-os/std";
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

/** A watch over two servers with these offsets; "silent" does not answer. */
function watchOver(offsets: (number | "silent")[]) {
  const time = { now: 0 };
  const watch = new ClockWatch({
    servers: () => SERVERS,
    ask: ({ name }) => {
      const offset = offsets[Number(name.slice(2)) - 1];
      return typeof offset === "number" ? Promise.resolve(offset) : Promise.reject(new Error("silent"));
    },
    now: () => time.now,
  });
  return { watch, time, offsets };
}

describe("ClockWatch", () => {
  it("lets begin what makes certificates while the clocks agree", async () => {
    const { watch } = watchOver([20, -900]);
    expect(await watch.mayBegin(never)).to.equal(true);
    expect(watch.isAwaited).to.equal(false);
    expect(watch.offsets).to.deep.equal([
      { name: "n-1", offsetMs: 20 },
      { name: "n-2", offsetMs: -900 },
    ]);
  });

  it("stops waiting for a silent server even if the operation is called off", async () => {
    const { watch, time } = watchOver([20, "silent"]);
    await watch.mayBegin(never);
    expect(watch.isIncomplete).to.equal(true);
    time.now = 16_000;
    expect(watch.isIncomplete).to.equal(false);
  });

  it("waits while a clock is an hour off, however long, and goes on once it is set", async () => {
    const { watch, time, offsets } = watchOver([3_600_000, 3_599_000]);
    for (time.now = 0; time.now < 600_000; time.now += 60_000)
      expect(await watch.mayBegin(never)).to.equal(false);
    expect(watch.isAwaited).to.equal(true);
    offsets.splice(0, 2, 12, 4);
    expect(await watch.mayBegin(never)).to.equal(true);
    expect(watch.isAwaited).to.equal(false);
  });

  it("lets the clock be set before founding, and not before joining", async () => {
    const { watch, offsets } = watchOver([3_600_000, 3_600_000]);
    watch.onFounding(() => Promise.resolve(void offsets.fill(0)));
    expect(await watch.mayBegin(never)).to.equal(false);
    expect(await watch.mayBegin(never, true)).to.equal(true);
  });

  it("waits for a server that does not answer yet, but not for ever", async () => {
    const { watch, time } = watchOver([5, "silent"]);
    expect(await watch.mayBegin(never)).to.equal(false);
    time.now = 14_000;
    expect(await watch.mayBegin(never)).to.equal(false);
    expect(watch.isIncomplete).to.equal(true);
    time.now = 16_000;
    expect(await watch.mayBegin(never)).to.equal(true);
    expect(watch.isIncomplete).to.equal(false);
  });
});

class FakeChrony implements Chrony {
  state: TimeObserved = { config: undefined, sources: undefined, isRunning: false };
  readonly acts: string[] = [];

  observe = () => Promise.resolve(this.state);
  offered = () => Promise.resolve(["10.0.0.1"]);
  act = (action: TimeAction) => {
    this.acts.push(action.kind);
    if (action.kind === "write-config") this.state = { ...this.state, config: action.text };
    if (action.kind === "write-sources") this.state = { ...this.state, sources: action.text };
    if (action.kind === "restart") this.state = { ...this.state, isRunning: true };
    return Promise.resolve();
  };
}

describe("TimeController", () => {
  const self = "ed25519:9" as NodeId;
  const plan = { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" };
  function controller(given?: readonly string[]) {
    const chrony = new FakeChrony();
    const view = {
      selfAddress: undefined as string | undefined,
      addressPlan: undefined as typeof plan | undefined,
      isServer: () => true,
      otherServers: () => ["10.86.0.2"],
    };
    const time = new TimeController({ chrony, self, view, given, logger: silentLogger });
    return { chrony, view, time };
  }

  it("acts once per change, and not at all when nothing did", async () => {
    const { chrony, view, time } = controller();
    await time.round(never);
    expect(chrony.state.sources).to.include("server 10.0.0.1 iburst prefer");
    view.selfAddress = "10.86.0.9";
    view.addressPlan = plan;
    await time.round(never);
    expect(chrony.state.config).to.include("bindaddress 10.86.0.9");
    const { length } = chrony.acts;
    for (let round = 0; round < 3; round += 1) await time.round(never);
    expect(chrony.acts).to.have.length(length);
  });

  it("follows what the given file says instead of what DHCP offers", async () => {
    const { chrony, time } = controller(["ntp.example.org"]);
    await time.round(never);
    expect(chrony.state.sources).to.equal(
      "server ntp.example.org iburst prefer\nserver 10.86.0.2 iburst minpoll 4 maxpoll 6\n",
    );
  });

  function server(given?: readonly string[]) {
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
    const time = new TimeController({ chrony, self, view, given, clocks, logger: silentLogger });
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

  for (const [name, given, change, hasPool] of [
    ["a server without any source uses the pool", undefined, {}, true],
    ["an empty timeSources turns the pool off", [], {}, false],
    ["a DHCP offer replaces the pool", undefined, { offered: ["10.0.0.1"] }, false],
    ["a worker leaves the pool to the servers", undefined, { isServer: false }, false],
  ] as const) {
    it(name, async () => {
      const { world, chrony, time } = server(given);
      Object.assign(world, change);
      await time.round(never);
      expect(chrony.state.sources?.includes("pool pool.example.org ")).to.equal(hasPool);
    });
  }

  it("changes nothing until the node's state is read", async () => {
    const { chrony, view, time } = server();
    view.isLoaded = false;
    await time.round(never);
    expect(chrony.acts).to.deep.equal([]);
  });

  it("leaves chrony alone while there is nothing to follow", async () => {
    const { chrony, time } = controller([]);
    await time.round(never);
    expect(chrony.acts).to.deep.equal([]);
  });
});
