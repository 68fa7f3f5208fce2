import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import { defaultMembershipConfig, type Address } from "../src/index.ts";
import { redialPolicy } from "../src/config.ts";
import { Redialler } from "../src/sync/redialler.ts";
import { addressOf, formedCluster, identityNumber, range, type MiniNetwork } from "./mini-network.ts";

const ABSENT = 77;
const { redialMaxMs } = defaultMembershipConfig;

/** Runs for some minutes and returns the sizes of node 1's messages to an address. */
function dialsOf(network: MiniNetwork, address: Address, minutes: number): readonly number[] {
  const { effects } = network.node(1);
  effects.length = 0;
  network.run(minutes * 60_000);
  return effects.flatMap((effect) =>
    effect.kind === "send" && effect.to === address ? [effect.bytes.length] : [],
  );
}

describe("an unresponsive address", () => {
  const idOf = (number: number): NodeId => identityNumber(number).nodeId;

  it("is dialed forever if configured, at the maximum backoff and with a single datagram", () => {
    const network = formedCluster(3, { seed: 1 });
    network.feed(1, { kind: "publish-fact", key: "large", bytes: new Uint8Array(50_000).fill(1) });
    network.feed(1, { kind: "join", seeds: [addressOf(ABSENT)] });
    network.run(60_000);
    const dials = dialsOf(network, addressOf(ABSENT), 5);
    expect(dials.length).to.be.within(300_000 / redialMaxMs, 2 * (300_000 / redialMaxMs) + 1);
    expect(Math.max(...dials)).to.be.at.most(defaultMembershipConfig.datagramBytes);
  });

  it("is dialed while its last known member is not alive elsewhere", () => {
    const network = formedCluster(3, { seed: 2 });
    network.feed(1, {
      kind: "join",
      seeds: [],
      peers: [
        [idOf(ABSENT), addressOf(ABSENT)],
        [idOf(2), addressOf(ABSENT + 1)],
      ],
    });
    network.run(60_000);
    expect(dialsOf(network, addressOf(ABSENT), 2)).to.not.be.empty;
    expect(dialsOf(network, addressOf(ABSENT + 1), 2)).to.be.empty;
  });

  it("is dropped if it was only discovered, once other members respond", () => {
    const network = formedCluster(3, { seed: 3 });
    network.feed(1, { kind: "meet", nodeId: idOf(ABSENT), address: addressOf(ABSENT) });
    expect(dialsOf(network, addressOf(ABSENT), 1)).to.not.be.empty;
    expect(dialsOf(network, addressOf(ABSENT), 3)).to.be.empty;
  });

  it("adds no traffic when a beacon is replayed from many addresses", () => {
    const network = formedCluster(3, { seed: 4 });
    network.feed(1, { kind: "join", seeds: [addressOf(ABSENT)] });
    const { effects } = network.node(1);
    effects.length = 0;
    for (let port = 1; port <= 5_000; port += 1) {
      network.feed(1, { kind: "meet", nodeId: idOf(ABSENT), address: `10.9.9.9:${port}` });
      if (port % 50 === 0) network.run(100);
    }
    const sent = effects.filter((effect) => effect.kind === "send" && effect.to.startsWith("10.9.9.9:"));
    expect(sent.length).to.be.within(1, 6);
    expect(
      dialsOf(network, addressOf(ABSENT), 1),
      "the configured address is not delayed",
    ).to.have.length.above(1);
  });
});

describe("thousands of failed members", () => {
  it("are dialed in turn, each of them repeatedly", () => {
    const redialler = new Redialler<number>(redialPolicy(defaultMembershipConfig), seededRng(1));
    for (const number of range(1, 4_000)) redialler.add(number, 0);
    const tried = new Map<number, number>();
    const minutes = 30;
    for (let second = 0; second < minutes * 60; second += 1)
      for (const key of redialler.due(second * 1_000)) tried.set(key, (tried.get(key) ?? 0) + 1);
    const tries = [...tried.values()];
    expect(Math.min(...tries)).to.be.at.least(minutes / 4);
    expect(tries.reduce((sum, count) => sum + count, 0) / (minutes * 60)).to.be.lessThan(35);
  });
});

describe("a member that was admitted during a partition", () => {
  it("is accepted by the other side even if the admitting node is down", () => {
    const known = new Set(range(1, 2).map((number) => identityNumber(number).nodeId));
    const node = () => {
      const admitted = new Set(known);
      return {
        isAdmitted: (nodeId: NodeId) => admitted.has(nodeId),
        verifyFact: (nodeId: string) => {
          admitted.add(nodeId as NodeId);
          return { version: 1 };
        },
      };
    };
    const network = formedCluster(2, { seed: 4 }, node());
    for (const number of [1, 2]) network.add(number, { ...node(), bootCounter: 2 });
    network.feed(1, { kind: "join", seeds: [addressOf(2)] });
    network.runUntil("both nodes see each other", 5_000, () => network.allSee([1, 2], "alive"));
    network.partition([1, 3], [2]);
    network.add(3, node());
    network.feed(3, { kind: "publish-fact", key: identityNumber(3).nodeId, bytes: new Uint8Array([1]) });
    network.feed(3, { kind: "join", seeds: [addressOf(1)] });
    network.runUntil("1 and 3 know 2 to have failed", 60_000, () =>
      network.allSee([2], "failed", [network.node(1), network.node(3)]),
    );
    network.kill(1);
    network.run(60_000);
    network.heal();
    network.runUntil("2 and 3 know each other", 45_000, () => network.allSee([2, 3], "alive"));
  });
});
