import {
  AutopilotWatch,
  DEFAULT_AUTOPILOT_POLICY,
  voterCount,
  type AutopilotSnapshot,
} from "@cluster-os/election";
import type { NodeId } from "@cluster-os/identity";
import { randomInteger, type Instant, type Rng } from "@cluster-os/std";
import type { Journal } from "./journal.ts";
import type { ModelNode, ModelRules } from "./model.ts";
import type { World } from "./world.ts";

const POLICY = { ...DEFAULT_AUTOPILOT_POLICY, graceMs: 60_000, joinPatienceMs: 120_000 };
/** A server discards observations that are older than this. */
const STALE_AFTER_MS = 15_000;

/** In one of this many removals, the daemon freezes after planning, for up to `LONGEST_FREEZE_S`. */
const FREEZES = 3;
const LONGEST_FREEZE_S = 1_800;

/** A planned removal that is executed when its frozen daemon resumes. */
interface LateRemoval {
  readonly nodeId: NodeId;
  readonly memberId: number | undefined;
  readonly at: Instant;
}

/** Nodes of odd rank retire for maintenance, and the others to leave. */
function isDrained({ isRetiring, rank }: ModelNode): boolean {
  return isRetiring && rank % 2 === 1;
}

/** Runs autopilot on the servers. All of them observe, but only the Lease holder acts. */
export class SimulatedAutopilot {
  readonly #world: World;
  readonly #rules: ModelRules;
  readonly #journal: Journal;
  readonly #watches: ReadonlyMap<ModelNode, AutopilotWatch>;
  readonly #frozen = new Map<ModelNode, LateRemoval>();
  /** A separate generator, so that freezes do not affect runs that have no removals. */
  readonly #rng: Rng;
  #leader: ModelNode | undefined;

  constructor(world: World, rules: ModelRules, journal: Journal, rng: Rng) {
    this.#world = world;
    this.#rules = rules;
    this.#journal = journal;
    this.#rng = rng;
    this.#watches = new Map(world.nodes.map((one) => [one, new AutopilotWatch(STALE_AFTER_MS)]));
  }

  /** Runs one iteration on one server. */
  round(one: ModelNode): void {
    const { etcd, now } = this.#world;
    const late = this.#frozen.get(one);
    if (late) return this.#thaw(one, late);
    // Without a quorum, the API serves neither the roles nor the Lease.
    if (!etcd.voters.includes(one.nodeId) || !this.#world.reachesMajority(one)) return;
    if (etcd.epoch > one.epoch) Object.assign(one, { epoch: etcd.epoch, servers: etcd.servers });
    const observed = this.#watches.get(one)?.look(this.#snapshot(one), now);
    if (!observed || !this.#holdsLease(one)) return;
    const { action, reason } = this.#rules.plan({ ...observed, policy: POLICY }, now);
    if (action.kind === "none") return;
    if (action.kind === "demote") this.#checkDemotion();
    if (action.kind === "bury" && randomInteger(this.#rng, FREEZES) === 0) {
      const at = now + 1_000 * (1 + randomInteger(this.#rng, LONGEST_FREEZE_S));
      return void this.#frozen.set(one, { nodeId: action.nodeId, memberId: etcd.idOf(action.nodeId), at });
    }
    if (action.kind === "bury") this.#journal.change("bury", () => etcd.remove(action.nodeId));
    else etcd.decide(action);
    Object.assign(one, { epoch: etcd.epoch, servers: etcd.servers });
    this.#journal.decided(action.kind, reason);
  }

  /** Unless a node leaves, a demotion must not take the control plane below the size for all nodes. */
  #checkDemotion(): void {
    const { nodes, etcd } = this.#world;
    if (nodes.some((one) => one.isRetiring && !isDrained(one))) return;
    const count = etcd.servers.length;
    if (count % 2 === 1 && count <= voterCount(nodes.length))
      this.#journal.violations.push(`a drain shrinks the control plane: ${this.#journal.show()}`);
  }

  /**
   * Resumes a frozen daemon. Its node and etcd member kept running, and another server may have led
   * meanwhile.
   */
  #thaw(one: ModelNode, { nodeId, memberId, at }: LateRemoval): void {
    const { etcd, now } = this.#world;
    if (now < at || !this.#world.reachesMajority(one)) return;
    this.#frozen.delete(one);
    const isBack = this.#world.responds(one, nodeId);
    const isStillValid = etcd.idOf(nodeId) === memberId && !isBack;
    if (!etcd.has(nodeId) || (this.#rules.lateRemovalIsFenced && !isStillValid)) return;
    this.#journal.change("late removal", () => etcd.remove(nodeId));
    if (isBack) this.#journal.violations.push(`removed a member that had come back: ${this.#journal.show()}`);
  }

  #snapshot(one: ModelNode): AutopilotSnapshot {
    const world = this.#world;
    return {
      nodes: world.nodes.map((other) => {
        const isFailed = world.isFailed(one, other);
        return {
          nodeId: other.nodeId,
          rank: other.rank,
          isAlive: !isFailed,
          isFailed,
          isReady: !isFailed && other.joining === "no",
          isRetiring: other.isRetiring,
          isDrained: isDrained(other),
        };
      }),
      servers: world.etcd.servers,
      epoch: world.etcd.epoch,
      voters: world.etcd.members.map(({ nodeId, isLearner }) => ({
        nodeId,
        isLearner,
        isHealthy: world.responds(one, nodeId),
      })),
    };
  }

  #holdsLease(one: ModelNode): boolean {
    const { etcd } = this.#world;
    const leader = this.#leader;
    // Only a running server with a working API renews the Lease. A demoted node stops renewing it.
    const isBlocked =
      leader !== undefined &&
      !this.#frozen.has(leader) &&
      etcd.voters.includes(leader.nodeId) &&
      this.#world.isUp(leader) &&
      this.#world.reachesMajority(leader);
    if (!isBlocked) this.#leader = one;
    return this.#leader === one;
  }
}
