import { expect } from "chai";
import { randomInteger, seededRng, type Instant } from "@cluster-os/std";
import { defaultMembershipConfig, type MembershipConfig } from "../src/index.ts";
import { firstIncarnation } from "../src/table/self.ts";
import { forger, statusOn } from "./forger.ts";
import { addressOf, formedCluster, identityNumber, MiniNetwork, range } from "./mini-network.ts";

const { suspicionMs, gossipIntervalMs } = defaultMembershipConfig;
const SEEDS = range(1, 3);

interface FailureEvent {
  readonly observer: number;
  /** Since when the observer had continuously suspected the node. Undefined if it had not. */
  readonly suspectSince: Instant | undefined;
  readonly at: Instant;
}

/** Lists every time that a node declared another one failed. */
function failureEvents(network: MiniNetwork): readonly FailureEvent[] {
  return network.nodes.flatMap(({ number: observer, changes }) =>
    changes.flatMap(({ at, nodeId, status }, index) => {
      if (status !== "failed") return [];
      const before = changes.slice(0, index).filter((change) => change.nodeId === nodeId);
      const lastOther = before.findLastIndex((change) => change.status !== "suspect");
      return [{ observer, suspectSince: before[lastOther + 1]?.at, at }];
    }),
  );
}

/** Partitions a cluster for some seconds, heals it and lets it settle. Also returns the time of the heal. */
function splitAndHealed(
  seed: number,
  loss: number,
): { readonly network: MiniNetwork; readonly healedAt: Instant } {
  const rng = seededRng(seed);
  const count = 3 + randomInteger(rng, 7);
  const network = formedCluster(count, { seed, loss });
  network.run(3_000);
  const cut = 1 + randomInteger(rng, count - 1);
  network.partition(range(1, cut), range(cut + 1, count));
  network.run(1_000 + 30_000 * rng.fraction());
  network.heal();
  const healedAt = network.now;
  network.runUntil("all nodes see each other again", 45_000, () => network.allSee(range(1, count), "alive"));
  network.run(20_000);
  return { network, healedAt };
}

describe("a partition that heals", function () {
  this.timeout(120_000);

  for (const loss of [0, 0.1]) {
    it(`fails no node based on the other side's conclusions, at ${loss * 100} % loss`, () => {
      for (const seed of SEEDS) {
        const { network, healedAt } = splitAndHealed(seed, loss);
        for (const { observer, suspectSince, at } of failureEvents(network)) {
          const what = `seed ${seed}, on ${observer} at ${at}`;
          expect(suspectSince, `${what}: failed without having been suspect`).to.not.equal(undefined);
          expect(at - (suspectSince ?? at), `${what}: time to respond`).to.be.at.least(suspicionMs - 1);
          if (at > healedAt)
            expect(suspectSince, `${what}: suspect since the partition`).to.be.lessThan(healedAt);
        }
      }
    });
  }

  it("lets a long-isolated node return without failing any other", () => {
    const network = formedCluster(6, { seed: 3 });
    network.partition([1], range(2, 6));
    network.run(90_000);
    expect(network.allSee(range(2, 6), "failed", [network.node(1)])).to.equal(true);
    network.heal();
    const healedAt = network.now;
    network.runUntil("all nodes see each other again", 45_000, () => network.allSee(range(1, 6), "alive"));
    expect(failureEvents(network).filter(({ at }) => at > healedAt)).to.deep.equal([]);
  });
});

describe("a node that received a suspicion but missed the refutation", () => {
  // Disable probes, gossip and comparisons, so that nothing else can clear the suspicion.
  const config: Partial<MembershipConfig> = {
    probeIntervalMs: 600_000,
    gossipFanout: 0,
    pushPullIntervalMs: 600_000,
  };

  /** Node 1 learns that 3 suspects 2, and can then reach only 2. */
  function leftWithASuspicion(seed: number): MiniNetwork {
    const network = new MiniNetwork({ seed });
    for (const number of range(1, 5)) network.add(number, { config });
    for (const number of range(1, 5))
      network.feed(number, { kind: "join", seeds: range(1, 5).map(addressOf) });
    network.runUntil("all nodes see each other", 15_000, () => network.allSee(range(1, 5), "alive"));
    network.run(15_000);
    network.partition([1, 2], range(3, 5));
    const incarnation = firstIncarnation(1);
    const accusation = { nodeId: identityNumber(2).nodeId, accuser: identityNumber(3).nodeId, incarnation };
    const bytes = forger(3)(1, { kind: "gossip" }, [{ kind: "suspect", ...accusation }]);
    network.feed(1, { kind: "datagram", from: addressOf(3), bytes });
    expect(statusOn(network, 1, 2)).to.equal("suspect");
    return network;
  }

  it("notifies the suspect directly after half of the minimum timeout", () => {
    for (const seed of SEEDS) {
      const network = leftWithASuspicion(seed);
      network.run(suspicionMs / 2 - gossipIntervalMs);
      expect(statusOn(network, 1, 2), "not before").to.equal("suspect");
      network.run(2 * gossipIntervalMs);
      expect(statusOn(network, 1, 2), `seed ${seed}`).to.equal("alive");
    }
  });
});
