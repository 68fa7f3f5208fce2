import { GossipWorld, type SimulatedMember } from "@cluster-os/simulator";
import type { Variant, Scenario } from "./scenarios.ts";

export interface FalsePositiveRequest {
  readonly seed: number;
  readonly members: number;
  /** The simulated seconds, summed over all members. */
  readonly nodeSeconds: number;
  readonly scenario: Scenario;
  readonly variant: Variant;
}

export interface FalsePositives {
  /** The incarnations of healthy members that at least one member declared failed. */
  readonly deaths: number;
  /** The total number of such declarations, by all members. */
  readonly reports: number;
  readonly steps: number;
}

/** The time allowed for convergence. Nothing is counted before it ends. */
const WARM_UP_MS = 30_000;
/** One in this many members stalls. Only failures declared for the other members are false positives. */
const STALLING = 4;
const STALL_MS = 20_000;

/** Counts how often healthy members are declared failed. */
export function countFalsePositives(request: FalsePositiveRequest): FalsePositives {
  const { seed, members, nodeSeconds, scenario, variant } = request;
  const { awakeMs } = scenario;
  const dead = new Set<string>();
  let reports = 0;
  const isSteady = ({ number }: SimulatedMember): boolean => awakeMs === undefined || number % STALLING !== 0;
  const world = new GossipWorld({
    seed,
    members,
    conditions: scenario.conditions,
    config: variant.config,
    startWithinMs: 1_000,
    onChange: (_, { nodeId, status, incarnation }, now) => {
      const subject = world.find(nodeId);
      if (status !== "failed" || now < WARM_UP_MS || !subject || !isSteady(subject)) return;
      dead.add(`${nodeId} ${incarnation}`);
      reports += 1;
    },
  });
  world.run(WARM_UP_MS);
  if (awakeMs !== undefined)
    for (const member of world.members) if (!isSteady(member)) stallRepeatedly(world, member, awakeMs);
  world.run(WARM_UP_MS + (nodeSeconds / members) * 1_000);
  return { deaths: dead.size, reports, steps: world.steps };
}

function stallRepeatedly(world: GossipWorld, member: SimulatedMember, awakeMs: number): void {
  const pauseMs = 2 * awakeMs * world.rng.fraction();
  world.timeline.after(pauseMs, () => {
    world.freeze(member, STALL_MS);
    world.timeline.after(STALL_MS, () => stallRepeatedly(world, member, awakeMs));
  });
}
