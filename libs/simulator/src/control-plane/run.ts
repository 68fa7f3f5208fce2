import { seededRng } from "@cluster-os/std";
import { Followers } from "./followers.ts";
import { Journal } from "./journal.ts";
import { SAFE_MODEL, type ModelNode, type ModelRules } from "./model.ts";
import { SimulatedAutopilot } from "./autopilot.ts";
import { Recording, type Moment } from "./recording.ts";
import { World } from "./world.ts";

/** An offset that keeps the freeze seeds distinct from the world seeds. */
const FREEZES_SEED = 1_000_000_000;

export interface AutopilotRunOptions {
  readonly seed: number;
  /** Seconds with faults. The same number of seconds without faults follows. */
  readonly durationS: number;
  readonly rules?: Partial<ModelRules>;
}

export interface AutopilotRunReport {
  readonly seed: number;
  readonly machines: number;
  /** Violated invariants. Empty if the run passed. */
  readonly violations: readonly string[];
  readonly acts: Readonly<Record<string, number>>;
  readonly crashes: number;
  readonly trace: readonly string[];
}

export interface RecordedRun extends AutopilotRunReport {
  /** The initial state, followed by one entry for each change. */
  readonly moments: readonly Moment[];
}

/**
 * Simulates a cluster under autopilot. Nodes crash, fail permanently, stall and are partitioned, but never
 * more at once than the current voters tolerate. Any loss of quorum is therefore caused by a membership
 * change.
 */
export function simulateAutopilot(options: AutopilotRunOptions): AutopilotRunReport {
  return new AutopilotRun(options).run(options.durationS);
}

/** Like `simulateAutopilot`, but also records what is needed to replay the run against real etcd. */
export function recordAutopilotRun(options: AutopilotRunOptions): RecordedRun {
  const recording = new Recording();
  const report = new AutopilotRun(options, recording).run(options.durationS);
  return { ...report, moments: recording.moments };
}

class AutopilotRun {
  readonly #seed: number;
  readonly #world: World;
  readonly #journal: Journal;
  readonly #autopilot: SimulatedAutopilot;
  readonly #followers: Followers;
  readonly #recording: Recording | undefined;

  constructor({ seed, rules }: AutopilotRunOptions, recording?: Recording) {
    this.#seed = seed;
    this.#world = new World(seed);
    this.#journal = new Journal(this.#world);
    const all = { ...SAFE_MODEL, ...rules };
    this.#autopilot = new SimulatedAutopilot(this.#world, all, this.#journal, seededRng(seed + FREEZES_SEED));
    this.#followers = new Followers(this.#world, all, this.#journal);
    this.#recording = recording;
    this.#recording?.record(this.#world);
  }

  run(durationS: number): AutopilotRunReport {
    const { violations, actions, trace } = this.#journal;
    const world = this.#world;
    for (let second = 0; second < 2 * durationS && violations.length === 0; second += 1) {
      world.now += 1_000;
      if (second < durationS) world.injectFaults();
      else world.endFaults();
      world.watchConnections();
      this.#recording?.record(world);
      this.#step();
    }
    if (violations.length === 0) violations.push(...this.#finalViolations());
    const { nodes, crashes } = world;
    return { seed: this.#seed, machines: nodes.length, violations, acts: actions, crashes, trace };
  }

  #step(): void {
    for (const one of this.#world.nodes) {
      if (!this.#world.isUp(one)) continue;
      this.#receiveRoles(one);
      this.#followers.follow(one);
      if (one.role === "server") this.#autopilot.round(one);
      this.#recording?.record(this.#world);
    }
  }

  /** Models gossip: the node receives the newest roles record from any reachable node. */
  #receiveRoles(one: ModelNode): void {
    for (const other of this.#world.nodes) {
      if (other.epoch > one.epoch && this.#world.reaches(one, other)) {
        one.epoch = other.epoch;
        one.servers = other.servers;
      }
    }
  }

  /** Checks that after recovery no replaceable dead voter remains, and that the servers are etcd's voters. */
  #finalViolations(): readonly string[] {
    const world = this.#world;
    const { etcd } = world;
    if (!world.hasQuorum) return ["no majority at the end"];
    const candidates = world.nodes.filter((one) => one.isOn && !one.isRetiring).length;
    const dead = etcd.voters.filter((nodeId) => !world.find(nodeId).isOn);
    const live = etcd.voters.length - dead.length;
    const isDeadListed = dead.length > 0 && candidates > live;
    // Two exceptions: a dead member stays listed if it has no replacement, and a node with an unrecorded
    // promotion stays a voter if the quorum depends on it.
    const isNeeded = (one: ModelNode): boolean =>
      one.joining === "unrecorded" && !world.isMajorityWithout(one) && dead.length > 0;
    const mismatched = world.nodes.filter(
      (one) => one.isOn && (one.role === "server") !== etcd.voters.includes(one.nodeId) && !isNeeded(one),
    );
    return [
      ...(isDeadListed ? [`a failed member is still listed at the end: ${this.#journal.show()}`] : []),
      ...(mismatched.length > 0
        ? [`the roles of ${mismatched.length} nodes do not match etcd at the end: ${this.#journal.show()}`]
        : []),
    ];
  }
}
