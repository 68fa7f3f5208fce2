import { expect } from "chai";
import { DIRECT_FANOUT } from "../src/gossip/introductions.ts";
import { addressOf, formedCluster, identityNumber, MiniNetwork, range } from "./mini-network.ts";

function join(network: MiniNetwork, number: number, ...seeds: readonly number[]): void {
  network.add(number);
  network.feed(number, { kind: "join", seeds: seeds.map(addressOf) });
}

function untilAllKnow(network: MiniNetwork, limitMs: number): void {
  const numbers = network.alive.map(({ number }) => number);
  network.runUntil("all nodes see each other", limitMs, () => network.allSee(numbers, "alive"));
}

/** Returns a cluster whose update queues are empty. */
function idleCluster(count: number, options: Parameters<typeof formedCluster>[1]): MiniNetwork {
  const network = formedCluster(count, options);
  network.run(5_000);
  return network;
}

describe("newcomers", function () {
  this.timeout(120_000);

  for (const seed of range(9, 12)) {
    it(`fifty that join through one seed converge after a few messages each (seed ${seed})`, () => {
      const network = new MiniNetwork({ seed });
      network.add(1);
      for (const number of range(2, 50)) join(network, number, 1);
      untilAllKnow(network, 100);
      network.run(1_000);
      // An offer, its response, the introduction of later nodes, a ping, an ack and a comparison.
      expect(network.sentCount / 50).to.be.lessThan(8);
    });
  }

  it("become known immediately even if datagrams are lost", () => {
    const network = idleCluster(12, { seed: 1 });
    for (const number of range(2, 12)) network.dropDatagramsTo(number);
    join(network, 13, 1);
    untilAllKnow(network, 100);
  });

  it("become known a little later if TCP is blocked", () => {
    // The cluster is small enough that the response to a newcomer fits in a datagram.
    const network = idleCluster(3, { seed: 2 });
    network.blockStreams();
    join(network, 4, 1);
    untilAllKnow(network, 3_000);
  });

  it("request an introduction from only one of their seeds", () => {
    const network = idleCluster(10, { seed: 3 });
    for (const { effects } of network.nodes) effects.length = 0;
    join(network, 11, ...range(1, 10));
    network.run(300);
    const introducers = network.nodes.filter(({ effects }) =>
      effects.some((effect) => effect.kind === "send" && effect.byStream),
    );
    expect(introducers.map(({ number }) => number)).to.deep.equal([1]);
  });

  it("become known if the first seed is down and another responds", () => {
    const network = idleCluster(10, { seed: 4 });
    network.kill(1);
    join(network, 11, 1, 2);
    untilAllKnow(network, 2_000);
  });

  it("become known if the seed dies before it introduces them", () => {
    const network = idleCluster(10, { seed: 5 });
    join(network, 11, 1);
    network.run(10);
    network.kill(1);
    untilAllKnow(network, 3_000);
  });

  it("find each other when they join through different seeds at once", () => {
    const network = idleCluster(10, { seed: 6 });
    for (const number of range(1, 10)) join(network, 10 + number, number);
    untilAllKnow(network, 3_000);
  });

  it("are not delayed by a steady stream of later newcomers", () => {
    const network = idleCluster(3, { seed: 7 });
    for (const number of range(4, 43)) {
      join(network, number, 1);
      network.run(30);
    }
    expect(network.allSee([4], "alive", [network.node(2), network.node(3)])).to.equal(true);
  });

  it("are forwarded by gossip if the cluster exceeds the direct fanout", () => {
    const network = idleCluster(DIRECT_FANOUT + 10, { seed: 8 });
    join(network, 100, 1);
    untilAllKnow(network, 500);
  });

  it("are not introduced after they are revoked", () => {
    const revoked = new Set<string>();
    const network = formedCluster(3, { seed: 9 });
    network.add(1, { bootCounter: 2, isAdmitted: (nodeId) => !revoked.has(nodeId) });
    network.feed(1, { kind: "join", seeds: [addressOf(2)] });
    network.run(5_000);
    join(network, 4, 1);
    network.run(10);
    network.kill(4);
    const { nodeId } = identityNumber(4);
    revoked.add(nodeId);
    network.feed(1, { kind: "publish-fact", key: "revocation", bytes: Uint8Array.of(1) });
    network.run(5_000);
    expect(network.node(2).changes.map((change) => change.nodeId)).not.to.include(nodeId);
  });
});
