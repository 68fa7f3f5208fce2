import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { delay, systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { PeerApiError } from "../src/peer-api/protocol.ts";
import { Returns } from "../src/server/returns.ts";
import { LastFlush } from "../src/shutdown/last-flush.ts";
import { ShutdownOrders, STATE_TOPIC } from "../src/shutdown/orders.ts";
import type { Peer } from "../src/shutdown/peers.ts";

const MINUTE_MS = 60_000;
const NEVER = new AbortController().signal;

function peer(name: string, request: Peer["request"], isServer = true): Peer {
  return { nodeId: name as never, name, isServer, mayBeUp: () => true, request };
}

const failureOf = (work: Promise<unknown>) => work.then(() => "accepted", String);

describe("shutdown orders", () => {
  let nowMs: number;
  let promoted: string | undefined;
  let nodes: ReturnType<typeof node>[];
  const clock = { now: () => nowMs, wallTime: () => nowMs };
  const rounds = async () => {
    for (const { orders } of nodes) await orders.round();
  };
  const advance = async (ms: number) => {
    nowMs += ms;
    await rounds();
    nowMs += 1000;
    await rounds();
  };
  const off = () => nodes.flatMap(({ name, state }) => (state.deadlines.length > 0 ? [name] : []));

  function node(name: string, isServer: boolean) {
    const state = {
      plan: undefined as never,
      deadlines: [] as number[],
      warnings: [] as string[],
      received: [] as never[],
      error: undefined as Error | undefined,
    };
    const orders = new ShutdownOrders({
      host: {
        readPlan: async () => state.plan,
        writePlan: async (planned) => void (state.plan = planned?.plan as never),
        warn: async (message) => void state.warnings.push(message),
        powerOff: async (deadlineS) => void state.deadlines.push(deadlineS),
      },
      isServer: () => isServer || promoted === name,
      nodes: (): Peer[] => nodes.map((one) => one.peer),
      changed: () => {},
      timeouts: Timeouts.DEFAULT,
      clock,
      rng: seededRng(name.charCodeAt(0)),
      logger: silentLogger,
    });
    const request: Peer["request"] = async (topic, body) => {
      if (state.error) throw state.error;
      if (topic === STATE_TOPIC) return orders.state();
      state.received.push(body as never);
      return orders.accept(body as never, "a");
    };
    return { name, state, orders, peer: peer(name, request, isServer) };
  }

  beforeEach(() => {
    nowMs = 1_800_000_000_000;
    promoted = undefined;
    nodes = [node("a", true), node("b", true), node("c", false)];
  });

  it("power every node off once, and a check does not", async () => {
    await nodes[0]!.orders.request({ action: "check" });
    await advance(0);
    expect(off()).to.deep.equal([]);
    await nodes[0]!.orders.request({ action: "order", deadlineS: 90 });
    await advance(0);
    await advance(0);
    expect(nodes.map(({ state }) => state.deadlines)).to.deep.equal([[90], [90], [90]]);
  });

  it("are refused on a worker, which names the servers", async () => {
    expect(await failureOf(nodes[2]!.orders.request({ action: "order" }))).to.include("run this on a or b");
  });

  it("name the nodes that they miss, and reach the others", async () => {
    nodes[1]!.state.error = new PeerApiError(404, "there is no topic");
    const report = await nodes[0]!.orders.request({ action: "order" });
    expect(report.nodes.map(({ problem }) => problem)).to.deep.equal([
      undefined,
      "it runs an older release",
      undefined,
    ]);
    await advance(0);
    expect(off()).to.deep.equal(["a", "c"]);
  });

  it("cannot be replayed after a cancellation or a restart", async () => {
    await nodes[0]!.orders.request({ action: "order", atMs: nowMs + MINUTE_MS });
    const [order] = nodes[2]!.state.received;
    await nodes[1]!.orders.request({ action: "cancel" });
    for (const { orders } of [nodes[2]!, node("restarted", false)])
      expect(await failureOf(orders.accept(order!, "a"))).to.include("repetition");
    await advance(2 * MINUTE_MS);
    expect(off()).to.deep.equal([]);
  });

  it("warn before a planned time, and then include a node that came later, even without the ordering server", async () => {
    await nodes[0]!.orders.request({ action: "order", atMs: nowMs + 30 * MINUTE_MS });
    nodes = [...nodes.slice(1), node("d", false)];
    for (const minutes of [19, 2, 1, 7]) await advance(minutes * MINUTE_MS);
    expect(nodes[1]!.state.warnings).to.have.lengthOf(3);
    expect(off()).to.deep.equal([]);
    await advance(MINUTE_MS);
    expect(off()).to.deep.equal(["b", "c", "d"]);
  });

  it("leave a worker on that has missed the cancellation, even if it is promoted", async () => {
    await nodes[0]!.orders.request({ action: "order", atMs: nowMs + MINUTE_MS });
    nodes[2]!.state.error = new Error("no route");
    await nodes[0]!.orders.request({ action: "cancel" });
    promoted = "c";
    nodes[2]!.state.error = undefined;
    for (const minutes of [1, 10]) await advance(minutes * MINUTE_MS);
    expect([off(), nodes[2]!.state.plan]).to.deep.equal([[], undefined]);
  });

  it("are dropped after a jump of the clock far past their time", async () => {
    await nodes[0]!.orders.request({ action: "order", atMs: nowMs + MINUTE_MS });
    await advance(60 * MINUTE_MS);
    expect(off()).to.deep.equal([]);
  });
});

describe("the last flush", () => {
  function node(name: string, isStopping: boolean) {
    const state = { flushes: 0, isOff: false };
    const flush = new LastFlush({
      host: {
        hasStorage: () => true,
        isStopping: async () => isStopping,
        flush: () => delay(20).then(() => (state.flushes += 1)),
      },
      timeouts: new Timeouts(0.01),
      clock: systemClock,
      logger: silentLogger,
    });
    const seenBy = (from: string) =>
      peer(name, async (_, body) => {
        if (state.isOff) throw new Error("connection refused");
        return { isDone: await flush.respond(from as never, body as never, ended.signal) };
      });
    const finish = (...others: Peer[]) => flush.finish(others, { id: name, runsCeph: true }, NEVER);
    return { state, seenBy, finish };
  }
  let ended: AbortController;
  beforeEach(() => void (ended = new AbortController()));
  afterEach(() => ended.abort());

  it("makes a node that stays on flush first", async () => {
    const [leaving, staying] = [node("a", true), node("b", false)];
    expect(await leaving.finish(staying.seenBy("a"))).to.deep.equal({ unconfirmed: [] });
    expect(staying.state.flushes).to.equal(1);
  });

  it("waits for a slow node that is stopping too, which then does not wait in turn", async () => {
    const [fast, slow] = [node("a", true), node("b", true)];
    const fastDone = fast.finish(slow.seenBy("a"));
    expect(await Promise.race([fastDone, delay(100).then(() => "waiting")])).to.equal("waiting");
    fast.state.isOff = true;
    expect(await Promise.all([slow.finish(fast.seenBy("b")), fastDone])).to.deep.equal([
      { unconfirmed: [] },
      { unconfirmed: [] },
    ]);
  });

  it("gives up on a node that does not respond, and skips one that has failed", async () => {
    const silent = node("b", false);
    silent.state.isOff = true;
    const failed = { ...node("c", true).seenBy("a"), mayBeUp: () => false };
    expect(await node("a", true).finish(silent.seenBy("a"), failed)).to.deep.equal({
      unconfirmed: ["b: connection refused"],
    });
  });
});

describe("the return of a cluster", () => {
  it("awaits the nodes that are still off for as long as others keep returning", () => {
    const present = ["a", "b"];
    const returns = new Returns({
      roster: () => [..."abcde"].map((nodeId) => ({ nodeId })) as never,
      members: () => present.map((nodeId) => ({ member: { nodeId } })) as never,
    });
    const awaitedAt = (minutes: number) => {
      returns.update(minutes * MINUTE_MS, 5 * MINUTE_MS);
      return returns.awaited.join("");
    };
    expect([awaitedAt(0), awaitedAt(19)]).to.deep.equal(["cde", "cde"]);
    present.push("c");
    expect([awaitedAt(20), awaitedAt(49), awaitedAt(50)]).to.deep.equal(["de", "de", ""]);
  });
});
