import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { AutopilotNode, AutopilotObserved, AutopilotVoter } from "./observed.ts";

/** The state at one moment, without durations. */
export interface AutopilotSnapshot {
  readonly nodes: readonly (Omit<AutopilotNode, "wellSince" | "failedSince" | "setbacks"> & {
    readonly isFailed: boolean;
  })[];
  readonly servers: readonly NodeId[];
  /** The roles epoch. */
  readonly epoch: number;
  readonly voters: readonly Omit<AutopilotVoter, "since">[] | undefined;
  readonly pause?: string;
}

/**
 * Tracks how long each state has lasted. The data is lost on restart. Every server runs one, not only the
 * leader, so that a new leader does not have to wait again. After a gap in the observations, the durations
 * start over.
 */
export class AutopilotWatch {
  readonly #staleAfterMs: number;
  readonly #healthySince = new Map<NodeId, Instant>();
  readonly #failedSince = new Map<NodeId, Instant>();
  readonly #health = new Map<NodeId, { readonly isHealthy: boolean; readonly since: Instant }>();
  readonly #setbacks = new Map<NodeId, number>();
  #observedAt: Instant | undefined;
  #etcdObservedAt: Instant | undefined;
  #roles:
    { readonly epoch: number; readonly since: Instant; readonly joining: readonly NodeId[] } | undefined;

  constructor(staleAfterMs: number) {
    this.#staleAfterMs = staleAfterMs;
  }

  look(snapshot: AutopilotSnapshot, now: Instant): Omit<AutopilotObserved, "policy"> {
    this.#forgetStale(now);
    this.#observedAt = now;
    const nodes = snapshot.nodes.map((node) => this.#observeNode(node, now));
    const voters = this.#observeVoters(snapshot.voters, now);
    return {
      nodes,
      voters,
      servers: snapshot.servers,
      rolesSince: this.#observeRoles(snapshot, now),
      ...(snapshot.pause !== undefined && { pause: snapshot.pause }),
    };
  }

  /** Resets the durations after a gap, such as a suspend, because changes may have been missed. */
  #forgetStale(now: Instant): void {
    if (this.#observedAt !== undefined && now - this.#observedAt > this.#staleAfterMs) {
      this.#healthySince.clear();
      this.#failedSince.clear();
    }
    if (this.#etcdObservedAt !== undefined && now - this.#etcdObservedAt > this.#staleAfterMs)
      this.#health.clear();
  }

  #observeNode({ isFailed, ...node }: AutopilotSnapshot["nodes"][number], now: Instant): AutopilotNode {
    const healthySince = trackSince(this.#healthySince, node.nodeId, !isFailed && node.isReady, now);
    const failedSince = trackSince(this.#failedSince, node.nodeId, isFailed, now);
    return {
      ...node,
      setbacks: this.#setbacks.get(node.nodeId) ?? 0,
      ...(healthySince !== undefined && { wellSince: healthySince }),
      ...(failedSince !== undefined && { failedSince }),
    };
  }

  #observeVoters(voters: AutopilotSnapshot["voters"], now: Instant): readonly AutopilotVoter[] | undefined {
    if (voters === undefined || voters.length === 0) return undefined;
    this.#etcdObservedAt = now;
    for (const nodeId of this.#health.keys()) {
      if (!voters.some((voter) => voter.nodeId === nodeId)) this.#health.delete(nodeId);
    }
    return voters.map((voter) => {
      const known = this.#health.get(voter.nodeId);
      const since = known?.isHealthy === voter.isHealthy ? known.since : now;
      this.#health.set(voter.nodeId, { isHealthy: voter.isHealthy, since });
      return { ...voter, since };
    });
  }

  #observeRoles({ epoch, servers, voters }: AutopilotSnapshot, now: Instant): Instant {
    const full = new Set(voters?.flatMap(({ nodeId, isLearner }) => (isLearner ? [] : [nodeId])));
    const before = this.#roles;
    if (before && before.epoch !== epoch) {
      for (const nodeId of before.joining) {
        if (!servers.includes(nodeId) && !full.has(nodeId))
          this.#setbacks.set(nodeId, (this.#setbacks.get(nodeId) ?? 0) + 1);
      }
    }
    const since = before?.epoch === epoch ? before.since : now;
    this.#roles = { epoch, since, joining: servers.filter((server) => !full.has(server)) };
    return since;
  }
}

function trackSince(
  since: Map<NodeId, Instant>,
  nodeId: NodeId,
  holds: boolean,
  now: Instant,
): Instant | undefined {
  if (!holds) since.delete(nodeId);
  else if (!since.has(nodeId)) since.set(nodeId, now);
  return since.get(nodeId);
}
