import type { NodeId } from "@cluster-os/identity";
import { GossipWorld } from "@cluster-os/simulator";
import { randomInteger } from "@cluster-os/std";

export interface Times {
  /** Milliseconds from the last start until every member considers every other alive. */
  readonly agreeMs: number;
  /** Milliseconds from the kill until every other member has declared the victim failed. */
  readonly deathKnownMs: number;
}

/** All start within half a second, as after a power cut. */
const START_WITHIN_MS = 500;
const TIMEOUT_MS = 300_000;
const IDLE_MS = 20_000;

/** Measures convergence and failure detection on a LAN with 0.1 % packet loss. */
export function measureTimes(seed: number, members: number): Times {
  const alive = new Map<number, Set<NodeId>>();
  const failed = new Set<number>();
  let agreeing = 0;
  const victims = new Set<NodeId>();
  const world = new GossipWorld({
    seed,
    members,
    conditions: { loss: 0.001, duplication: 0, delayMs: [0.2, 2] },
    startWithinMs: START_WITHIN_MS,
    onChange: ({ number }, { nodeId, status }) => {
      const view = alive.get(number) ?? new Set<NodeId>();
      alive.set(number, view);
      const before = view.size === members - 1;
      if (status === "alive") view.add(nodeId);
      else view.delete(nodeId);
      agreeing += Number(view.size === members - 1) - Number(before);
      if (victims.has(nodeId) && status === "failed") failed.add(number);
    },
  });
  const agreedAt = world.run(TIMEOUT_MS, () => agreeing === members);
  world.run(world.timeline.now + IDLE_MS);
  const victim = world.members[randomInteger(world.rng, members)];
  if (!victim) throw new Error("there are no members");
  victims.add(victim.nodeId);
  const killedAt = world.timeline.now;
  world.kill(victim);
  const knownAt = world.run(killedAt + TIMEOUT_MS, () => failed.size === members - 1);
  return { agreeMs: agreedAt - START_WITHIN_MS, deathKnownMs: knownAt - killedAt };
}
