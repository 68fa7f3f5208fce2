import { expect } from "chai";
import { Awareness } from "../src/detector/awareness.ts";
import { defaultMembershipConfig as config, scaledMembershipConfig } from "../src/config.ts";
import { Suspicion, suspicionTimes } from "../src/detector/suspicion.ts";
import { pushPullIntervalMs } from "../src/timing.ts";
import { identityNumber } from "./mini-network.ts";

const [A, B, C] = [1, 2, 3].map((number) => identityNumber(number).nodeId) as [never, never, never];

describe("suspicion", () => {
  const table = [
    { memberCount: 2, shortestMs: 2_500, longestMs: 10_000, confirmations: 0 },
    { memberCount: 3, shortestMs: 2_500, longestMs: 10_000, confirmations: 1 },
    { memberCount: 10, shortestMs: 2_500, longestMs: 10_000, confirmations: 1 },
    { memberCount: 100, shortestMs: 5_000, longestMs: 20_000, confirmations: 1 },
    { memberCount: 1_000, shortestMs: 7_500, longestMs: 30_000, confirmations: 1 },
  ];
  for (const { memberCount, ...expected } of table) {
    it(`lasts at least ${expected.shortestMs / 1000} s with ${memberCount} members`, () => {
      expect(suspicionTimes(config, memberCount)).to.deep.equal(expected);
    });
  }

  const times = { shortestMs: 1_000, longestMs: 9_000, confirmations: 3 };

  it("starts long, and shortens with each confirmation", () => {
    const suspicion = new Suspicion(times, A, 100);
    expect(suspicion.endsAt).to.equal(9_100);
    expect(suspicion.confirm(B)).to.equal(true);
    expect(suspicion.endsAt).to.equal(5_100);
    expect(suspicion.confirm(C)).to.equal(true);
    expect(suspicion.endsAt).to.be.lessThan(5_100).and.greaterThan(1_100);
    expect(suspicion.confirm(identityNumber(4).nodeId)).to.equal(true);
    expect(suspicion.endsAt).to.equal(1_100);
  });

  it("counts each accuser once, up to the required number", () => {
    const suspicion = new Suspicion({ ...times, confirmations: 1 }, A, 0);
    expect(suspicion.confirm(A)).to.equal(false);
    expect(suspicion.confirm(B)).to.equal(true);
    expect(suspicion.confirm(C)).to.equal(false);
    expect(suspicion.hasAccuser(C)).to.equal(false);
  });

  it("starts short if no node can confirm it", () => {
    expect(new Suspicion({ ...times, confirmations: 0 }, A, 0).endsAt).to.equal(1_000);
  });

  it("notifies the suspect repeatedly after half of the minimum timeout", () => {
    const suspicion = new Suspicion(times, A, 100);
    const notifiedAt = [0, 1, 2].map(() => {
      const { notifyAt } = suspicion;
      suspicion.markNotified();
      return notifyAt;
    });
    expect(notifiedAt).to.deep.equal([600, 850, 1_100]);
  });

  it("is extended by a local stall", () => {
    const suspicion = new Suspicion({ ...times, confirmations: 0 }, A, 0);
    suspicion.postpone(20_000);
    expect(suspicion.endsAt).to.equal(21_000);
  });
});

describe("local health", () => {
  it("stays between 0 and its limit, and scales timeouts", () => {
    const awareness = new Awareness(8);
    awareness.apply(-3);
    expect(awareness.scale(500)).to.equal(500);
    awareness.apply(2);
    expect(awareness.scale(500)).to.equal(1_500);
    awareness.apply(100);
    expect(awareness.score).to.equal(7);
  });
});

describe("the interval of anti-entropy", () => {
  const table: [number, number][] = [
    [3, 30_000],
    [32, 30_000],
    [33, 60_000],
    [64, 60_000],
    [100, 90_000],
    [1_000, 180_000],
  ];
  for (const [memberCount, expected] of table) {
    it(`is ${expected / 1000} s with ${memberCount} members`, () => {
      expect(pushPullIntervalMs(config, memberCount)).to.equal(expected);
    });
  }
});

describe("timeout scale", () => {
  it("extends response timeouts, keeps the gossip interval, and changes nothing at 1", () => {
    expect(scaledMembershipConfig(1)).to.deep.equal({});
    const { probeTimeoutMs, suspicionMs, gossipIntervalMs } = {
      ...config,
      ...scaledMembershipConfig(10),
    };
    expect(probeTimeoutMs).to.equal(10 * config.probeTimeoutMs);
    expect(suspicionMs).to.equal(10 * config.suspicionMs);
    expect(gossipIntervalMs).to.equal(config.gossipIntervalMs);
  });
});
