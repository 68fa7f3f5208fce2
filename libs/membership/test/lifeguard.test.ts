import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import type { Body } from "../src/wire/message.ts";
import type { Update } from "../src/gossip/update.ts";
import { firstIncarnation } from "../src/table/self.ts";
import { forger, readerOf } from "./forger.ts";
import { addressOf, formedCluster, identityNumber, type MiniNetwork } from "./mini-network.ts";

const idOf = (number: number): NodeId => identityNumber(number).nodeId;

function suspicionOf(nodeId: number, accuser: number): Update {
  return { kind: "suspect", nodeId: idOf(nodeId), incarnation: firstIncarnation(1), accuser: idOf(accuser) };
}

function injectUpdate(network: MiniNetwork, to: number, from: number, update: Update): void {
  const bytes = forger(from)(to, { kind: "gossip" }, [update]);
  network.feed(to, { kind: "datagram", from: addressOf(from), bytes });
}

interface SentMessage {
  readonly to: number;
  readonly body: Body;
  readonly updates: readonly Update[];
}

/** Runs for `durationMs` and returns the messages that node 1 sent. */
function sentMessages(network: MiniNetwork, durationMs: number): readonly SentMessage[] {
  const readers = new Map(
    network.nodes.map(({ number, address }) => [address, { number, read: readerOf(number) }]),
  );
  const before = network.node(1).effects.length;
  network.run(durationMs);
  return network
    .node(1)
    .effects.slice(before)
    .flatMap((effect) => {
      const reader = effect.kind === "send" ? readers.get(effect.to) : undefined;
      const message = reader && effect.kind === "send" ? reader.read(effect.bytes) : undefined;
      return reader && message ? [{ to: reader.number, ...message }] : [];
    });
}

describe("a member that receives no datagrams", () => {
  it("stays alive and sees all others alive, as long as TCP works", () => {
    const network = formedCluster(4, { seed: 32 });
    network.run(5_000);
    network.dropDatagramsTo(2);
    const before = network.nodes.map(({ changes }) => changes.length);
    network.run(120_000);
    const later = network.nodes.flatMap(({ changes }, at) => changes.slice(before[at]));
    expect(later.filter(({ status }) => status !== "alive")).to.deep.equal([]);
  });
});

/** Cluster-level tests. The components have their own unit tests. */
describe("Lifeguard", () => {
  it("notifies a suspect first in any message, and sends it no other updates", () => {
    const network = formedCluster(3, { seed: 31 });
    network.run(5_000);
    network.partition();
    injectUpdate(network, 1, 3, suspicionOf(2, 3));
    network.feed(1, { kind: "publish-fact", key: "update", bytes: new Uint8Array([1]) });
    const pings = sentMessages(network, 3_000).filter(({ to, body }) => to === 2 && body.kind === "ping");
    expect(pings).to.not.have.length(0);
    for (const { updates } of pings) {
      const [first, ...others] = updates;
      expect(first).to.include({ kind: "suspect", nodeId: idOf(2), accuser: idOf(1) });
      expect(others).to.deep.equal([]);
    }
  });

  it("slows the probes of a node that had to refute an accusation", () => {
    const pingsAfter = (isAccused: boolean): number => {
      const network = formedCluster(2, { seed: 32 });
      network.run(5_000);
      // Forge it from an unknown node, so that the real members' messages are not rejected as replays
      // afterwards.
      if (isAccused) injectUpdate(network, 1, 9, suspicionOf(1, 9));
      return sentMessages(network, 10_000).filter(({ body }) => body.kind === "ping").length;
    };
    expect(pingsAfter(true)).to.be.lessThan(pingsAfter(false));
  });

  it("forwards a second accuser's confirmation, but not a third's", () => {
    const network = formedCluster(6, { seed: 33 }, { config: { probeIntervalMs: 600_000 } });
    network.run(5_000);
    network.partition();
    const passedOn = (accuser: number): readonly NodeId[] => {
      injectUpdate(network, 1, accuser, suspicionOf(2, accuser));
      const received = sentMessages(network, 500)
        .filter(({ to }) => to !== 2)
        .flatMap(({ updates }) => updates);
      const accusers = received.flatMap((one) => (one.kind === "suspect" ? [one.accuser] : []));
      return [...new Set(accusers)];
    };
    expect([3, 4, 5].map(passedOn)).to.deep.equal([[idOf(3)], [idOf(4)], []]);
  });
});
