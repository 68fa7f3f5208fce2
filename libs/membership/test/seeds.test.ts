import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import { defaultMembershipConfig, type Address } from "../src/index.ts";
import { redialPolicy } from "../src/config.ts";
import { Redialler } from "../src/sync/redialler.ts";
import { addressOf, formedCluster, identityNumber, range, type MiniNetwork } from "./mini-network.ts";

const NOBODY = 77;
const { redialMaxMs } = defaultMembershipConfig;

/** What node 1 sends to an address within the next minutes, by size in bytes. */
function dialsOf(network: MiniNetwork, address: Address, minutes: number): readonly number[] {
  const { effects } = network.node(1);
  effects.length = 0;
  network.run(minutes * 60_000);
  return effects.flatMap((effect) =>
    effect.kind === "send" && effect.to === address ? [effect.bytes.length] : [],
  );
}

describe("an address at which nobody answers", () => {
  const idOf = (number: number): NodeId => identityNumber(number).nodeId;

  it("is dialled for ever if it was given, at the longest back-off and in a datagram whatever there is to tell", () => {
    const network = formedCluster(3, { seed: 1 });
    network.feed(1, { kind: "publish-fact", key: "large", bytes: new Uint8Array(50_000).fill(1) });
    network.feed(1, { kind: "join", seeds: [addressOf(NOBODY)] });
    network.run(60_000);
    const dials = dialsOf(network, addressOf(NOBODY), 5);
    expect(dials.length).to.be.within(300_000 / redialMaxMs, 2 * (300_000 / redialMaxMs) + 1);
    expect(Math.max(...dials)).to.be.at.most(defaultMembershipConfig.datagramBytes);
  });

  it("is dialled for as long as the member that was there is not alive elsewhere", () => {
    const network = formedCluster(3, { seed: 2 });
    network.feed(1, {
      kind: "join",
      seeds: [],
      peers: [
        [idOf(NOBODY), addressOf(NOBODY)],
        [idOf(2), addressOf(NOBODY + 1)],
      ],
    });
    network.run(60_000);
    expect(dialsOf(network, addressOf(NOBODY), 2)).to.not.be.empty;
    expect(dialsOf(network, addressOf(NOBODY + 1), 2)).to.be.empty;
  });

  it("is given up if somebody was only heard there, once others have answered", () => {
    const network = formedCluster(3, { seed: 3 });
    network.feed(1, { kind: "meet", nodeId: idOf(NOBODY), address: addressOf(NOBODY) });
    expect(dialsOf(network, addressOf(NOBODY), 1)).to.not.be.empty;
    expect(dialsOf(network, addressOf(NOBODY), 3)).to.be.empty;
  });

  it("costs as much as one, wherever somebody is heard: what it said may be played back from anywhere", () => {
    const network = formedCluster(3, { seed: 4 });
    network.feed(1, { kind: "join", seeds: [addressOf(NOBODY)] });
    const { effects } = network.node(1);
    effects.length = 0;
    for (let port = 1; port <= 5_000; port += 1) {
      network.feed(1, { kind: "meet", nodeId: idOf(NOBODY), address: `10.9.9.9:${port}` });
      if (port % 50 === 0) network.run(100);
    }
    const sent = effects.filter((effect) => effect.kind === "send" && effect.to.startsWith("10.9.9.9:"));
    expect(sent.length).to.be.within(1, 6);
    expect(dialsOf(network, addressOf(NOBODY), 1), "who is expected waits no longer").to.have.length.above(1);
  });
});

describe("thousands of members that are gone", () => {
  it("are dialled in turns, and each of them again and again", () => {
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

describe("a member that was admitted while others were cut off", () => {
  it("is let in by them once it reaches them, though whoever admitted it is gone", () => {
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
    network.runUntil("both know both", 5_000, () => network.allSee([1, 2], "alive"));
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
