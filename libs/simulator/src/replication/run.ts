import { randomInteger } from "@cluster-os/std";
import type { ReplicationVariation } from "./node.ts";
import { ReplicationWorld } from "./world.ts";

export interface ReplicationRunOptions {
  readonly seed: number;
  /** Seconds with faults. A recovery period without faults follows. */
  readonly durationS?: number;
  /** An injected bug that the run must detect. */
  readonly variation?: ReplicationVariation;
}

export interface ReplicationRunReport {
  readonly seed: number;
  /** The violated invariant, or undefined if the run passed. */
  readonly violation: string | undefined;
  readonly acknowledgements: number;
  /** How often a node restored a snapshot into its directory in order to lead. */
  readonly takeovers: number;
  readonly trace: readonly string[];
}

const SECOND = 1_000;
const RECOVERY_MS = 40 * SECOND;

/**
 * Simulates a replicated directory. Nodes crash, lose power during writes, hang, are partitioned and fail
 * permanently. Disks are slow, full or corrupt, and the replica set changes. Data that a majority has
 * acknowledged must never be lost.
 */
export function simulateReplication(options: ReplicationRunOptions): ReplicationRunReport {
  const { seed, durationS = 40, variation = {} } = options;
  const world = new ReplicationWorld(seed, variation);
  const { ledger, trace } = world;
  try {
    while (world.now < durationS * SECOND && ledger.violation === undefined) {
      world.runUntil(world.now + 100 + randomInteger(world.rng, 2 * SECOND));
      if (ledger.violation === undefined) world.injectFault();
    }
    world.endFaults();
    // Let the last faults end first.
    world.runUntil(world.now + RECOVERY_MS);
    if (ledger.violation === undefined) world.checkEnd();
  } catch (error) {
    ledger.reportViolation(
      `something was thrown: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    );
  }
  const { violation, acknowledgements, takeovers } = ledger;
  return { seed, violation, acknowledgements, takeovers, trace };
}
