import { expect } from "chai";
import { defaultMembershipConfig } from "../src/index.ts";
import {
  addressOf,
  descriptionNumber,
  formedCluster,
  identityNumber,
  MiniNetwork,
  range,
  type TestNode,
} from "./mini-network.ts";

const topicOf = (effect: { kind: string }): boolean => effect.kind === "message";

function failures(network: MiniNetwork): number {
  return network.nodes.flatMap(({ changes }) => changes).filter(({ status }) => status === "failed").length;
}

describe("a cluster", function () {
  this.timeout(120_000);

  for (const { count, seed, loss } of [
    { count: 3, seed: 1, loss: 0 },
    { count: 3, seed: 2, loss: 0.05 },
    { count: 10, seed: 3, loss: 0.05 },
    { count: 25, seed: 5, loss: 0.1 },
  ]) {
    it(`of ${count} converges and detects only the dead node, at ${loss * 100} % loss (seed ${seed})`, () => {
      const network = formedCluster(count, { seed, loss });
      expect(network.now - 1_000, "all nodes see each other").to.be.at.most(5_000);
      network.run(15_000);
      expect(failures(network), "no live node failed").to.equal(0);
      network.kill(count);
      network.runUntil("all nodes detect the failure", 12_000, () => network.allSee([count], "failed"));
      expect(network.allSee(range(1, count - 1), "alive")).to.equal(true);
    });
  }

  it("detects a failure faster than Serf's median of 5.6 s with five nodes", () => {
    const times = range(1, 9).map((seed) => {
      const network = formedCluster(5, { seed });
      network.run(1_000 + seed * 137);
      network.kill(5);
      return network.runUntil("all nodes detect the failure", 20_000, () => network.allSee([5], "failed"));
    });
    expect(times.sort((left, right) => left - right)[4]).to.be.lessThan(5_600);
  });

  it("forwards new updates immediately and retransmits them at an interval", () => {
    const spread = (newsIntervalMs: number, seed: number): number => {
      const network = new MiniNetwork({ seed });
      for (const number of range(1, 12)) network.add(number, { config: { newsIntervalMs } });
      for (const number of range(2, 12)) network.feed(number, { kind: "join", seeds: [addressOf(1)] });
      network.runUntil("all nodes see each other", 15_000, () => network.allSee(range(1, 12), "alive"));
      network.run(2_000);
      // Publish the second record while the first is still being gossiped.
      network.feed(1, { kind: "publish-fact", key: "first", bytes: Uint8Array.of(1) });
      network.run(50);
      network.feed(1, { kind: "publish-fact", key: "second", bytes: Uint8Array.of(1) });
      // A node that gossip misses gets it in the next full exchange.
      return network.runUntil("all know the second", 60_000, () =>
        network.nodes.every(({ membership }) => membership.facts().has("second")),
      );
    };
    const { newsIntervalMs, gossipIntervalMs } = defaultMembershipConfig;
    const median = (intervalMs: number): number =>
      range(1, 5)
        .map((seed) => spread(intervalMs, seed))
        .sort((left, right) => left - right)[2] ?? Infinity;
    expect(median(newsIntervalMs)).to.be.lessThan(median(gossipIntervalMs) / 1.5);
  });

  it("gossips less often and in larger batches when its steps run late", () => {
    const measure = (lateMs: number) => {
      const network = formedCluster(6, { seed: 31 });
      network.run(5_000);
      const { membership } = network.node(1);
      const { now: since } = network;
      const totals = { rounds: 0, messages: 0 };
      // Publish more often than there are rounds, and run each step `lateMs` after it is due.
      for (let number = 0; network.now < since + 5_000; number += 1) {
        const key = `${number % 100}`;
        network.feed(1, { kind: "publish-fact", key, bytes: Uint8Array.of(1 + Math.floor(number / 100)) });
        network.now = membership.wakeAt + lateMs;
        const sent = network.feed(1, { kind: "wake" }).filter(({ kind }) => kind === "send").length;
        totals.rounds += sent > 0 ? 1 : 0;
        totals.messages += sent;
      }
      return totals;
    };
    const [punctual, late] = [measure(0), measure(120)];
    expect(punctual.rounds).to.be.greaterThan(100);
    // One round every 120 ms would be 42. It pauses four times as long, and also sends pings.
    expect(late.rounds).to.be.within(5, 21);
    expect(late.messages).to.be.greaterThan(late.rounds);
  });

  for (const { what, options, isSlowed } of [
    { what: "its pings are acknowledged late", options: { latencyMs: 150 }, isSlowed: true },
    {
      what: "its pings are lost and acknowledged indirectly or over TCP",
      options: { loss: 0.3 },
      isSlowed: false,
    },
  ]) {
    it(`gossips ${isSlowed ? "less often" : "at the usual rate"} when ${what}`, () => {
      const network = formedCluster(6, { seed: 32, ...options });
      network.run(10_000);
      const { effects } = network.node(1);
      const before = effects.length;
      for (let number = 0; number < 500; number += 1) {
        network.feed(1, { kind: "publish-fact", key: `${number}`, bytes: Uint8Array.of(1) });
        network.run(10);
      }
      // One round every 40 ms for five seconds is 375 messages.
      const sent = effects.slice(before).filter(({ kind }) => kind === "send").length;
      if (isSlowed) expect(sent).to.be.lessThan(100);
      else expect(sent).to.be.greaterThan(350);
    });
  }

  it("sends little traffic when idle", () => {
    const network = formedCluster(10, { seed: 8 });
    network.run(30_000);
    const [before, since] = [network.sentBytes, network.now];
    network.run(60_000);
    const bytesPerSecond = (network.sentBytes - before) / 10 / ((network.now - since) / 1_000);
    expect(bytesPerSecond).to.be.lessThan(500);
  });

  it("merges automatically after a partition", () => {
    const network = formedCluster(6, { seed: 11 });
    network.partition([1, 2, 3], [4, 5, 6]);
    const [left, right] = [network.nodes.slice(0, 3), network.nodes.slice(3)];
    network.runUntil(
      "each side declares the other failed",
      60_000,
      () => network.allSee([4, 5, 6], "failed", left) && network.allSee([1, 2, 3], "failed", right),
    );
    network.feed(1, { kind: "publish-fact", key: "left", bytes: new Uint8Array([1]) });
    network.feed(4, { kind: "publish-fact", key: "right", bytes: new Uint8Array([1]) });
    network.run(120_000);
    network.heal();
    const limitMs = defaultMembershipConfig.redialMaxMs + 10_000;
    network.runUntil("all nodes see each other again", limitMs, () => network.allSee(range(1, 6), "alive"));
    const hasBoth = ({ membership }: TestNode): boolean =>
      membership.facts().has("left") && membership.facts().has("right");
    network.runUntil("and all records", 5_000, () => network.nodes.every(hasBoth));
    network.run(20_000);
    expect(network.allSee(range(1, 6), "alive"), "and it stays so").to.equal(true);
  });

  it("lets suspects refute, so that no node fails at 33% packet loss", () => {
    const network = formedCluster(5, { seed: 12, loss: 0.33 });
    network.blockStreams();
    network.run(120_000);
    const refutations = network.nodes.reduce((sum, node) => sum + node.membership.counters().refutations, 0);
    expect(refutations, "there was something to refute").to.be.greaterThan(0);
    expect(failures(network)).to.equal(0);
  });

  it("does not suspect others after its own stall", () => {
    const network = formedCluster(4, { seed: 13 });
    const sleeper = network.node(4);
    network.kill(4);
    network.run(20_000);
    expect(network.allSee([4], "failed")).to.equal(true);
    network.nodes.splice(3, 1);
    sleeper.membership.step({ kind: "wake" }, network.now);
    expect(sleeper.membership.counters().stalls).to.equal(1);
    expect(sleeper.membership.members().every(({ status }) => status === "alive")).to.equal(true);
  });

  it("distinguishes leaving from failing", () => {
    const network = formedCluster(5, { seed: 14 });
    network.feed(5, { kind: "leave" });
    network.run(1_000);
    network.kill(5);
    network.runUntil("all nodes see that it left", 5_000, () => network.allSee([5], "left"));
    network.run(20_000);
    expect(failures(network)).to.equal(0);
    expect(network.allSee([5], "left")).to.equal(true);
    expect(network.node(5).membership.wakeAt, "it does not spin").to.be.greaterThan(0);
  });

  it("accepts a node that left or failed after it restarts", () => {
    const network = formedCluster(4, { seed: 15 });
    network.feed(3, { kind: "leave" });
    network.run(1_000);
    network.kill(3);
    network.kill(4);
    network.runUntil(
      "all know it",
      20_000,
      () => network.allSee([3], "left") && network.allSee([4], "failed"),
    );
    network.add(3, { bootCounter: 2 });
    network.add(4, { bootCounter: 2 });
    for (const number of [3, 4]) network.feed(number, { kind: "join", seeds: [addressOf(1)] });
    network.runUntil("all nodes see each other", 10_000, () => network.allSee(range(1, 4), "alive"));
  });

  it("redials a failed node until it returns", () => {
    const network = formedCluster(3, { seed: 16 });
    network.kill(3);
    network.runUntil("the failure is detected", 20_000, () => network.allSee([3], "failed"));
    // It has no seeds, so the others must dial it.
    network.add(3, { bootCounter: 2 });
    network.runUntil("all nodes see each other", 31_000, () => network.allSee([1, 2, 3], "alive"));
  });

  it("spreads a node's description to all members", () => {
    const network = formedCluster(8, { seed: 17, loss: 0.05 });
    const description = { ...descriptionNumber(2), roles: ["server"], label: "rack 3" };
    network.feed(2, { kind: "describe", description });
    network.runUntil("all know it", 5_000, () =>
      network.nodes.every(({ membership }) =>
        membership.members().some((member) => member.description?.label === "rack 3"),
      ),
    );
  });

  it("spreads small and large records to all members, including later ones", () => {
    const network = formedCluster(8, { seed: 18, loss: 0.05 });
    network.feed(1, { kind: "publish-fact", key: "small", bytes: new Uint8Array(100).fill(1) });
    network.feed(2, { kind: "publish-fact", key: "large", bytes: new Uint8Array(5_000).fill(1) });
    network.feed(3, { kind: "publish-fact", key: "small", bytes: new Uint8Array(100).fill(2) });
    const versions = (): string[] =>
      network.nodes.map(({ membership }) =>
        [...membership.facts()]
          .map(([key, { version }]) => `${key} ${version}`)
          .sort()
          .join(),
      );
    network.runUntil("all nodes have the records", 10_000, () =>
      versions().every((current) => current === "large 1,small 2"),
    );
    network.add(9);
    network.feed(9, { kind: "join", seeds: [addressOf(5)] });
    network.runUntil("so does the new one", 5_000, () =>
      versions().every((current) => current === "large 1,small 2"),
    );
    const learned = network.node(9).effects.filter(({ kind }) => kind === "fact-learned");
    expect(learned).to.have.length(2);
  });

  it("delivers a record within seconds to a member that gossip missed", () => {
    for (const seed of range(1, 5)) {
      const network = formedCluster(8, { seed });
      network.run(3_000);
      // Drop its datagrams for as long as the update is gossiped.
      network.dropDatagramsTo(8);
      network.feed(1, { kind: "publish-fact", key: "missed", bytes: Uint8Array.of(1) });
      network.run(2_000);
      network.heal();
      const { membership } = network.node(8);
      network.runUntil("it has the record", 3_000, () => membership.facts().has("missed"));
    }
  });

  it("stops comparing state with members whose records it rejects", () => {
    const network = formedCluster(4, { seed: 23 });
    const { effects } = network.add(5, { verifyFact: () => undefined });
    network.feed(5, { kind: "join", seeds: [addressOf(1)] });
    network.feed(1, { kind: "publish-fact", key: "rejected", bytes: Uint8Array.of(1) });
    network.run(20_000);
    effects.length = 0;
    network.run(100_000);
    // One ping and one ack per second, plus the regular comparisons.
    expect(effects.filter(({ kind }) => kind === "send").length).to.be.lessThan(250);
  });

  it("delivers a message to one member", () => {
    const network = formedCluster(3, { seed: 19 });
    const body = new Uint8Array(3_000).fill(4);
    network.feed(1, { kind: "send-message", to: identityNumber(2).nodeId, topic: "hello", body });
    network.feed(1, { kind: "send-message", to: identityNumber(99).nodeId, topic: "hello", body });
    network.run(100);
    const expected = { kind: "message", from: identityNumber(1).nodeId, topic: "hello", body };
    expect(network.node(2).effects.filter(topicOf)).to.deep.equal([expected]);
    expect(network.node(3).effects.filter(topicOf)).to.deep.equal([]);
    expect(network.node(1).membership.counters().undeliverable).to.equal(1);
  });

  it("dials a seed until it responds", () => {
    const network = new MiniNetwork({ seed: 20 });
    network.add(1);
    network.feed(1, { kind: "join", seeds: [addressOf(2)] });
    network.run(100_000);
    network.add(2);
    network.runUntil("both nodes see each other", 31_000, () => network.allSee([1, 2], "alive"));
  });

  it("rotates the gossip key without any failure", () => {
    const network = formedCluster(4, { seed: 21 });
    const keys = [1, 2].map((id) => ({ id, key: new Uint8Array(32).fill(id === 1 ? 7 : 8) }));
    // All nodes can decrypt with the new key before any encrypts with it.
    for (const number of range(1, 4))
      network.feed(number, { kind: "ring-keys", ringKeys: [keys[1]!, keys[0]!] });
    network.run(3_000);
    for (const number of range(1, 4)) {
      network.feed(number, { kind: "ring-keys", ringKeys: keys });
      network.run(2_000);
    }
    for (const number of range(1, 4)) network.feed(number, { kind: "ring-keys", ringKeys: [keys[1]!] });
    network.run(15_000);
    expect(failures(network)).to.equal(0);
    for (const { membership } of network.nodes) expect(membership.counters().unopened).to.equal(0);
  });

  it("is deterministic for a given seed", () => {
    const run = (): unknown => {
      const network = formedCluster(5, { seed: 22, loss: 0.1 });
      network.run(10_000);
      return network.nodes.map(({ changes }) => changes);
    };
    expect(run()).to.deep.equal(run());
  });
});
