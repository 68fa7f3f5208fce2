import { nextReplicas } from "@cluster-os/replication";
import type { ReplicationVariation } from "../../src/index.ts";

export interface ReplicationMutant {
  readonly name: string;
  readonly variation: ReplicationVariation;
  /** The violation that one of the first 200 seeds must report. */
  readonly violation: RegExp;
  /** The seed that detected it in the last search. */
  readonly seed: number;
}

const LOST = /is lost|is acknowledged beside|has no parent|are reported empty/;
const TORN = /was never created|has different content|is lost|two snapshots/;

/** Variants of replication with one injected bug each. */
export const replicationMutants: readonly ReplicationMutant[] = [
  {
    name: "half of the replicas is a majority",
    variation: { rules: { majority: (size) => Math.floor(size / 2) } },
    violation: LOST,
    seed: 1,
  },
  {
    name: "a leader with an older epoch is accepted",
    variation: { rules: { isRefused: () => false } },
    violation: /goes back|is lost|beside/,
    seed: 7,
  },
  {
    name: "a promise is forgotten at a restart",
    variation: { readPromise: () => undefined },
    violation: /goes back|is lost|beside/,
    seed: 1,
  },
  {
    name: "snapshots are ordered by sequence before epoch",
    variation: {
      rules: { compare: (left, right) => left.sequence - right.sequence || left.epoch - right.epoch },
    },
    violation: LOST,
    seed: 26,
  },
  {
    name: "a candidate does not fetch the newest snapshot",
    variation: { rules: { fetchesNewest: false } },
    violation: LOST,
    seed: 3,
  },
  {
    name: "a replica that lost acknowledged data still counts toward the quorum",
    variation: { rules: { counts: () => true } },
    violation: LOST,
    seed: 33,
  },
  {
    name: "a block's content is not verified against its hash",
    variation: { rules: { isSound: () => true } },
    violation: TORN,
    seed: 2,
  },
  {
    name: "a delta is applied to the oldest snapshot instead of its base",
    variation: { rules: { baseOf: ([oldest]) => oldest, isRebuilt: () => true } },
    violation: TORN,
    seed: 1,
  },
  {
    name: "files are renamed without being synced",
    variation: { steps: (steps) => steps.filter(({ kind }) => kind !== "sync") },
    violation: /is damaged/,
    seed: 1,
  },
  {
    name: "the replica set changes in one step",
    variation: {
      rules: {
        nextReplicas: (change) => {
          const isSafe = nextReplicas(change);
          const isSame = [...change.wish].sort().join() === [...change.now].sort().join();
          return isSame || !change.wish.includes(change.leader) ? isSafe : change.wish;
        },
      },
    },
    violation: LOST,
    seed: 7,
  },
];
