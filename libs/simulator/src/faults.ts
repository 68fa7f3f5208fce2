import { randomInteger, seededRng, shuffled, type Instant, type Rng } from "@cluster-os/std";
import type { Conditions } from "./network.ts";

/** A fault that starts at `at` and ends after `ms`. Nodes are identified by number. */
export type Fault =
  | {
      readonly kind: "crash";
      readonly at: Instant;
      readonly ms: number;
      readonly node: number;
      readonly isMidStep: boolean;
    }
  | {
      readonly kind: "partition";
      readonly at: Instant;
      readonly ms: number;
      readonly side: readonly number[];
      /** The side receives packets, but those that it sends are dropped. */
      readonly isOneWay: boolean;
    }
  /** The process pauses and then resumes, as when a host swaps or a VM is migrated. */
  | { readonly kind: "freeze"; readonly at: Instant; readonly ms: number; readonly node: number }
  /** The wall clock jumps permanently. */
  | {
      readonly kind: "clock";
      readonly at: Instant;
      readonly ms: 0;
      readonly node: number;
      readonly byMs: number;
    }
  /** Drops the node's outgoing packets. */
  | { readonly kind: "mute"; readonly at: Instant; readonly ms: number; readonly node: number }
  /** Drops the node's incoming packets. */
  | { readonly kind: "deafen"; readonly at: Instant; readonly ms: number; readonly node: number }
  /** Drops the packets between two nodes. All others still reach both. */
  | {
      readonly kind: "sever";
      readonly at: Instant;
      readonly ms: number;
      readonly nodes: readonly [number, number];
    }
  | { readonly kind: "storm"; readonly at: Instant; readonly ms: number; readonly conditions: Conditions };

/** Trigger points: the protocol events at which a fault does the most damage. */
export type TriggerPoint =
  /** A node has started a genesis ballot, and no other node has received it yet. */
  | "proposing"
  /** A node has accepted a genesis value. */
  | "accepted"
  /** A node has learned that genesis is decided, and has not announced it yet. */
  | "decided"
  /** A node has been chosen to initialize Kubernetes in bootstrap epoch 0. */
  | "appointed"
  /** A node has learned of a bootstrap epoch after the first, and has not announced it yet. */
  | "superseded"
  /** A node has learned that a bootstrap epoch is established, and has not announced it yet. */
  | "established";

/** A fault that hits a node `afterMs` after it reaches a trigger point. It fires once per run. */
export interface TriggeredFault {
  readonly point: TriggerPoint;
  /** How many nodes pass the trigger point unharmed first. */
  readonly skip: number;
  /** "sever" disconnects the node from one other node, chosen by `pick`. */
  readonly kind: "crash" | "isolate" | "mute" | "sever";
  /** A number in [0, 1) that selects the other node. */
  readonly pick: number;
  readonly afterMs: number;
  readonly ms: number;
  /** The node never restarts. */
  readonly isPermanent: boolean;
}

export interface FaultPlan {
  /** The `expect` setting of all nodes, if any. */
  readonly expect: number | undefined;
  readonly bootAt: readonly Instant[];
  readonly conditions: Conditions;
  readonly faults: readonly Fault[];
  readonly triggeredFaults: readonly TriggeredFault[];
}

/** The parameters of a run other than its faults. */
export interface Setting {
  /** The network never delivers multicast, so nodes are configured with seed addresses. */
  readonly isFiltered: boolean;
  /**
   * The earliest time at which a member is revoked, even during faults. The revocation waits until a server
   * can commit it. Infinity means never.
   */
  readonly revokeAt: Instant;
  /** Whether all nodes lose power once the cluster is healthy. */
  readonly hasBlackout: boolean;
}

/** Where the faults are concentrated: nowhere, around genesis, or around the first bootstrap epochs. */
export type Focus = "all" | "genesis" | "epochs";

interface Style {
  readonly bootSpreadMs: number;
  /** The run's maximum delay and packet loss. */
  readonly slowestMs: number;
  readonly loss: number;
  /** The probability of a run without faults other than occasional packet loss. */
  readonly calm: number;
  readonly mostFaults: number;
  readonly faultsFromMs: number;
  readonly faultsUntilMs: number;
  readonly longestFaultMs: number;
  readonly triggeredFaults: Readonly<Record<TriggerPoint, number>>;
}

/** Plans the faults of one run. */
export function planFaults(rng: Rng, nodeCount: number, focus: Focus): FaultPlan {
  const style = styleOf(rng, focus);
  const faults = rng.fraction() < style.calm ? 0 : randomInteger(rng, style.mostFaults + 1);
  const numbers = Array.from({ length: nodeCount }, (_, at) => at + 1);
  return {
    bootAt: numbers.map(() => rng.fraction() * style.bootSpreadMs),
    conditions: {
      loss: style.loss * rng.fraction(),
      duplication: 0.02 * rng.fraction(),
      delayMs: [0.5, style.slowestMs],
    },
    faults: Array.from({ length: faults }, () => planFault(rng, numbers, style)),
    triggeredFaults: faults === 0 && style.calm > 0 ? [] : planTriggeredFaults(rng, nodeCount, style),
    expect: expectation(rng, nodeCount, focus),
  };
}

/** Plans the setting of one run. It uses its own generator, so that it does not change the seed's faults. */
export function planSetting(seed: number, focus: Focus): Setting {
  const rng = seededRng(-seed);
  const isRevoked = rng.fraction() < 0.3;
  const revokeAt = 20_000 + 60_000 * rng.fraction();
  const [isFiltered, hasBlackout] = [rng.fraction() < 0.15, rng.fraction() < 0.25];
  if (focus !== "all") return { isFiltered: false, revokeAt: Infinity, hasBlackout: false };
  return { isFiltered, revokeAt: isRevoked ? revokeAt : Infinity, hasBlackout };
}

function expectation(rng: Rng, nodeCount: number, focus: Focus): number | undefined {
  if (focus === "all" && rng.fraction() < 0.1) return undefined;
  // If `expect` is even, one extra node can never bootstrap a second cluster. See libs/formation.
  const hasSurplus = nodeCount > 1 && nodeCount % 2 === 1 && rng.fraction() < 0.3;
  return nodeCount - (hasSurplus ? 1 : 0);
}

function styleOf(rng: Rng, focus: Focus): Style {
  const isSlow = rng.fraction() < 0.3;
  switch (focus) {
    case "all":
      return {
        bootSpreadMs: rng.fraction() < 0.5 ? 1_000 : 15_000,
        slowestMs: isSlow ? 150 : 5,
        loss: 0.02,
        calm: 0.1,
        mostFaults: 5,
        faultsFromMs: 0,
        faultsUntilMs: 60_000,
        longestFaultMs: 30_000,
        triggeredFaults: {
          proposing: 0.2,
          accepted: 0.4,
          decided: 0.4,
          appointed: 0.5,
          superseded: 0.3,
          established: 0.3,
        },
      };
    case "genesis":
      return {
        bootSpreadMs: 1_500,
        slowestMs: rng.fraction() < 0.6 ? 200 + 2_000 * rng.fraction() : 20,
        loss: 0.3,
        calm: 0,
        mostFaults: 2,
        faultsFromMs: 0,
        faultsUntilMs: 8_000,
        longestFaultMs: 5_000,
        triggeredFaults: {
          proposing: 0.6,
          accepted: 0.5,
          decided: 0.8,
          appointed: 0,
          superseded: 0,
          established: 0,
        },
      };
    case "epochs":
      return {
        bootSpreadMs: 500,
        slowestMs: isSlow ? 150 : 5,
        loss: 0.02,
        calm: 0,
        mostFaults: 2,
        faultsFromMs: 5_000,
        faultsUntilMs: 45_000,
        longestFaultMs: 30_000,
        triggeredFaults: {
          proposing: 0,
          accepted: 0,
          decided: 0,
          appointed: 0.9,
          superseded: 0.6,
          established: 0.3,
        },
      };
    default:
      return focus satisfies never;
  }
}

/** One day. */
const LONGEST_CLOCK_STEP_MS = 86_400_000;

function planFault(rng: Rng, numbers: readonly number[], style: Style): Fault {
  const at = style.faultsFromMs + (style.faultsUntilMs - style.faultsFromMs) * rng.fraction() ** 1.5;
  const ms = 500 + style.longestFaultMs * rng.fraction() ** 2;
  const node = numbers[randomInteger(rng, numbers.length)] as number;
  const dice = rng.fraction();
  if (dice < 0.35) return { kind: "crash", at, ms, node, isMidStep: rng.fraction() < 0.5 };
  if (dice < 0.6) {
    const count = 1 + randomInteger(rng, Math.max(1, numbers.length - 1));
    const side = shuffled(rng, numbers).slice(0, count);
    return { kind: "partition", at, ms, side, isOneWay: rng.fraction() < 0.25 };
  }
  if (dice < 0.66) return { kind: "mute", at, ms, node };
  if (dice < 0.72) return { kind: "deafen", at, ms, node };
  if (dice < 0.82) return { kind: "freeze", at, ms, node };
  if (dice < 0.87)
    return { kind: "clock", at, ms: 0, node, byMs: LONGEST_CLOCK_STEP_MS * (2 * rng.fraction() - 1) };
  return {
    kind: "storm",
    at,
    ms,
    conditions: { loss: 0.5 * rng.fraction(), duplication: 0.2, delayMs: [0.5, 400] },
  };
}

function planTriggeredFaults(rng: Rng, nodeCount: number, style: Style): TriggeredFault[] {
  const between = (least: number, most: number): number => least + (most - least) * rng.fraction();
  const now = { skip: 0, afterMs: 0, isPermanent: false, pick: rng.fraction() };
  const makers: Readonly<Record<TriggerPoint, () => TriggeredFault>> = {
    proposing: () => ({ ...now, point: "proposing", kind: "sever", ms: between(1_000, 5_000) }),
    accepted: () => ({
      ...now,
      point: "accepted",
      skip: randomInteger(rng, Math.min(3, nodeCount)),
      kind: "crash",
      afterMs: between(0, 20),
      ms: between(100, 1_500),
    }),
    decided: () =>
      rng.fraction() < 0.5
        ? { ...now, point: "decided", kind: "isolate", ms: between(2_000, 40_000) }
        : { ...now, point: "decided", kind: "crash", ms: between(500, 20_000) },
    appointed: () =>
      rng.fraction() < 0.5
        ? {
            ...now,
            point: "appointed",
            kind: "mute",
            afterMs: between(0, 8_000),
            ms: between(20_000, 60_000),
          }
        : {
            ...now,
            point: "appointed",
            kind: "crash",
            afterMs: between(0, 25_000),
            ms: between(1_000, 60_000),
            // With three or more nodes, one may fail permanently after the cluster has formed.
            isPermanent: nodeCount >= 3 && rng.fraction() < 0.5,
          },
    superseded: () => ({
      ...now,
      point: "superseded",
      kind: rng.fraction() < 0.5 ? "mute" : "isolate",
      ms: between(2_000, 30_000),
    }),
    established: () => ({ ...now, point: "established", kind: "isolate", ms: between(5_000, 60_000) }),
  };
  return Object.entries(style.triggeredFaults)
    .filter(([, probability]) => rng.fraction() < probability)
    .map(([point]) => makers[point as TriggerPoint]());
}
