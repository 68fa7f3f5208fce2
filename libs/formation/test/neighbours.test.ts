import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { HeardBeacon } from "../src/discovery/beacon.ts";
import { Neighbours, type Hearing } from "../src/discovery/neighbours.ts";

const NODE_ID = `ed25519:${"01".repeat(32)}` as NodeId;

/** A beacon: which start of the process (its count, and the first byte of its random number), and how many it sent. */
type Heard = readonly [at: Instant, bootCounter: number, instance: number, sequence: number, from: string];

function beaconOf([, bootCounter, instance, sequence]: Heard): HeardBeacon {
  return {
    nodeId: NODE_ID,
    standing: "same-key",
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

/** A machine, and whoever plays back what it said before. */
const SELF = "10.0.0.1:8686";
const OTHER = "10.0.0.9:8686";

interface Row {
  readonly what: string;
  readonly heard: readonly Heard[];
  readonly hearings: readonly Hearing[];
  /** Where the machine is held to be in the end, if it counts. */
  readonly at: string | undefined;
}

const table: readonly Row[] = [
  {
    what: "a restart counts at once, where it is now",
    heard: [
      [0, 1, 9, 50, OTHER],
      [100, 2, 3, 1, SELF],
      [600, 2, 3, 2, SELF],
    ],
    hearings: ["new", "known", "known"],
    at: SELF,
  },
  {
    what: "a recorded beacon of this start changes nothing",
    heard: [
      [0, 2, 3, 7, SELF],
      [100, 2, 3, 7, OTHER],
      [200, 2, 3, 6, OTHER],
    ],
    hearings: ["new", "stale", "stale"],
    at: SELF,
  },
  {
    what: "one of an earlier start changes nothing, however often it comes",
    heard: [
      [0, 2, 3, 1, SELF],
      [100, 1, 9, 50, OTHER],
      [200, 1, 9, 50, OTHER],
      [500, 2, 3, 2, SELF],
      [600, 1, 9, 50, OTHER],
    ],
    hearings: ["new", "stale", "stale", "known", "stale"],
    at: SELF,
  },
  {
    what: "several of an earlier start are told as a clone, and the machine counts all the same",
    heard: [
      [0, 2, 3, 1, SELF],
      [100, 1, 9, 50, OTHER],
      [600, 1, 9, 51, OTHER],
      [700, 2, 3, 2, SELF],
    ],
    hearings: ["new", "stale", "duplicate-identity", "known"],
    at: SELF,
  },
  {
    what: "a clone that started later takes the place, and the first one is named if it goes on",
    heard: [
      [0, 4, 3, 90, SELF],
      [100, 5, 1, 1, OTHER],
      [500, 4, 3, 91, SELF],
      [600, 5, 1, 2, OTHER],
      [1_000, 4, 3, 92, SELF],
    ],
    hearings: ["new", "known", "stale", "known", "duplicate-identity"],
    at: OTHER,
  },
  {
    what: "two that started equally often are named, and neither counts while both talk",
    heard: [
      [0, 2, 3, 1, SELF],
      [100, 2, 4, 1, OTHER],
      [500, 2, 3, 2, SELF],
      [600, 2, 4, 2, OTHER],
      [1_000, 2, 3, 3, SELF],
    ],
    hearings: ["new", "known", "stale", "known", "duplicate-identity"],
    at: undefined,
  },
  {
    what: "of these two the one that goes on alone counts again",
    heard: [
      [0, 2, 4, 1, OTHER],
      [500, 2, 3, 2, SELF],
      [1_000, 2, 3, 3, SELF],
      [22_000, 2, 4, 9, OTHER],
    ],
    hearings: ["new", "stale", "duplicate-identity", "known"],
    at: OTHER,
  },
  {
    what: "a disk that was put back to an older copy counts once its later start was silent for 20 s",
    heard: [
      [0, 50, 3, 70, SELF],
      [20_000, 21, 9, 1, OTHER],
      [20_500, 21, 9, 2, OTHER],
      [21_000, 21, 9, 3, OTHER],
    ],
    hearings: ["new", "stale", "known", "known"],
    at: OTHER,
  },
  {
    what: "recordings of a machine that is gone count once each, whichever start they are of",
    heard: [
      [0, 2, 3, 5, OTHER],
      [30_000, 1, 9, 50, OTHER],
      [60_000, 2, 3, 5, OTHER],
      [90_000, 1, 9, 50, OTHER],
    ],
    hearings: ["new", "known", "stale", "stale"],
    at: OTHER,
  },
];

describe("beacons under one node ID", () => {
  for (const { what, heard, hearings, at } of table) {
    it(what, () => {
      const neighbours = new Neighbours();
      expect(heard.map((one) => neighbours.hear(beaconOf(one), one[4], one[0]))).to.deep.equal(hearings);
      expect(neighbours.heardSince(0, () => true).map(({ address }) => address)).to.deep.equal(
        at ? [at] : [],
      );
      expect(neighbours.isContested(NODE_ID)).to.equal(at === undefined);
    });
  }
});
