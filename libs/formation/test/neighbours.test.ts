import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { ReceivedBeacon } from "../src/discovery/beacon.ts";
import { Neighbours, type BeaconResult } from "../src/discovery/neighbours.ts";

const NODE_ID = `ed25519:${"01".repeat(32)}` as NodeId;

/** A beacon: its arrival time, the boot counter and instance of its process, its sequence number and its source. */
type BeaconRow = readonly [
  at: Instant,
  bootCounter: number,
  instance: number,
  sequence: number,
  from: string,
];

function beaconOf([, bootCounter, instance, sequence]: BeaconRow): ReceivedBeacon {
  return {
    nodeId: NODE_ID,
    keyRelation: "same-key",
    tag: new Uint8Array(8),
    wireguardKey: new Uint8Array(32),
    sealingKey: new Uint8Array(32),
    lanSubnets: [],
    instance: new Uint8Array(8).fill(instance),
    bootCounter,
    sequence,
    seenCount: 1,
  };
}

/** A node, and an address from which its beacons are replayed. */
const SELF = "10.0.0.1:8686";
const OTHER = "10.0.0.9:8686";

interface Row {
  readonly what: string;
  readonly beacons: readonly BeaconRow[];
  readonly results: readonly BeaconResult[];
  /** The node's final address, or undefined if it is contested. */
  readonly at: string | undefined;
}

const table: readonly Row[] = [
  {
    what: "a restart is accepted immediately, with its new address",
    beacons: [
      [0, 1, 9, 50, OTHER],
      [100, 2, 3, 1, SELF],
      [600, 2, 3, 2, SELF],
    ],
    results: ["new", "known", "known"],
    at: SELF,
  },
  {
    what: "a recorded beacon of this start changes nothing",
    beacons: [
      [0, 2, 3, 7, SELF],
      [100, 2, 3, 7, OTHER],
      [200, 2, 3, 6, OTHER],
    ],
    results: ["new", "stale", "stale"],
    at: SELF,
  },
  {
    what: "a beacon of an earlier start changes nothing, however often it is replayed",
    beacons: [
      [0, 2, 3, 1, SELF],
      [100, 1, 9, 50, OTHER],
      [200, 1, 9, 50, OTHER],
      [500, 2, 3, 2, SELF],
      [600, 1, 9, 50, OTHER],
    ],
    results: ["new", "stale", "stale", "known", "stale"],
    at: SELF,
  },
  {
    what: "several beacons of an earlier start are reported as a clone, and the node still counts",
    beacons: [
      [0, 2, 3, 1, SELF],
      [100, 1, 9, 50, OTHER],
      [600, 1, 9, 51, OTHER],
      [700, 2, 3, 2, SELF],
    ],
    results: ["new", "stale", "duplicate-identity", "known"],
    at: SELF,
  },
  {
    what: "a clone that started later takes over, and the original is reported if it continues",
    beacons: [
      [0, 4, 3, 90, SELF],
      [100, 5, 1, 1, OTHER],
      [500, 4, 3, 91, SELF],
      [600, 5, 1, 2, OTHER],
      [1_000, 4, 3, 92, SELF],
    ],
    results: ["new", "known", "stale", "known", "duplicate-identity"],
    at: OTHER,
  },
  {
    what: "two hosts with equal boot counters are reported, and neither counts while both send",
    beacons: [
      [0, 2, 3, 1, SELF],
      [100, 2, 4, 1, OTHER],
      [500, 2, 3, 2, SELF],
      [600, 2, 4, 2, OTHER],
      [1_000, 2, 3, 3, SELF],
    ],
    results: ["new", "known", "stale", "known", "duplicate-identity"],
    at: undefined,
  },
  {
    what: "the one of these two that continues alone counts again",
    beacons: [
      [0, 2, 4, 1, OTHER],
      [500, 2, 3, 2, SELF],
      [1_000, 2, 3, 3, SELF],
      [22_000, 2, 4, 9, OTHER],
    ],
    results: ["new", "stale", "duplicate-identity", "known"],
    at: OTHER,
  },
  {
    what: "a restored disk counts once the later start has sent nothing for 20 s",
    beacons: [
      [0, 50, 3, 70, SELF],
      [20_000, 21, 9, 1, OTHER],
      [20_500, 21, 9, 2, OTHER],
      [21_000, 21, 9, 3, OTHER],
    ],
    results: ["new", "stale", "known", "known"],
    at: OTHER,
  },
  {
    what: "replayed beacons of an offline node count once each, for any start",
    beacons: [
      [0, 2, 3, 5, OTHER],
      [30_000, 1, 9, 50, OTHER],
      [60_000, 2, 3, 5, OTHER],
      [90_000, 1, 9, 50, OTHER],
    ],
    results: ["new", "known", "stale", "stale"],
    at: OTHER,
  },
];

describe("beacons under one node ID", () => {
  for (const { what, beacons, results, at } of table) {
    it(what, () => {
      const neighbours = new Neighbours();
      expect(beacons.map((one) => neighbours.onBeacon(beaconOf(one), one[4], one[0]))).to.deep.equal(results);
      expect(neighbours.seenSince(0, () => true).map(({ address }) => address)).to.deep.equal(at ? [at] : []);
      expect(neighbours.isContested(NODE_ID)).to.equal(at === undefined);
    });
  }
});
