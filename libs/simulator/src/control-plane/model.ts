import {
  planAutopilot,
  serversAfter,
  type AutopilotAction,
  type AutopilotObserved,
  type AutopilotPlan,
} from "@cluster-os/election";
import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";

export interface ModelMember {
  readonly nodeId: NodeId;
  /** Changes each time the node joins. */
  readonly id: number;
  readonly isLearner: boolean;
}

/** A change to etcd's member list. */
export interface MemberChange {
  readonly kind: "announce" | "promote" | "remove";
  readonly nodeId: NodeId;
}

/** A node's state, including the faults injected into it. */
export interface ModelNode {
  readonly nodeId: NodeId;
  readonly rank: number;
  isOn: boolean;
  /** The node has failed permanently. */
  isDestroyed: boolean;
  /** Until this time, the node runs but all requests to it time out. */
  stalledUntil: Instant;
  /** The network partition. Only nodes in the same group reach each other. */
  group: number;
  isRetiring: boolean;
  /** The node's current role in Kubernetes. */
  role: "server" | "worker";
  /** The newest roles record that the node has received. */
  epoch: number;
  servers: readonly NodeId[];
  /**
   * The node's progress toward becoming a server. Each step takes seconds and can be interrupted. An
   * "unrecorded" node is a voter but does not know it, because its last step failed or was interrupted.
   */
  joining: "no" | "granted" | "copying" | "unrecorded";
  stepAt: Instant;
}

/** Rules that tests break on purpose, to show that the model detects the bug. */
export interface ModelRules {
  /** Plans each autopilot iteration. */
  readonly plan: (observed: AutopilotObserved, now: Instant) => AutopilotPlan;
  /** Whether a server may step down only while all other voters are healthy. */
  readonly stepDownIsChecked: boolean;
  /** Whether a joining node waits until every listed member responds. */
  readonly joinIsChecked: boolean;
  /** Whether a node with an unrecorded promotion removes its etcd member before it wipes its data. */
  readonly voteIsGivenBack: boolean;
  /** Whether it does so only if the remaining voters have a quorum without it. */
  readonly wipeIsChecked: boolean;
  /**
   * Whether a removal that was delayed by a frozen planner first checks that the member is the same one and
   * is still unreachable.
   */
  readonly lateRemovalIsFenced: boolean;
}

export const SAFE_MODEL: ModelRules = {
  plan: planAutopilot,
  stepDownIsChecked: true,
  joinIsChecked: true,
  voteIsGivenBack: true,
  wipeIsChecked: true,
  lateRemovalIsFenced: true,
};

/**
 * Models etcd's membership changes: one member list, agreed by a majority of connected voters. It is less
 * forgiving than real etcd in one respect: every removal is applied at once, so a removal that costs the
 * quorum is always detected. Real etcd rejects such a removal, and delays others until enough voters have
 * been connected for 5 s.
 */
export class ModelEtcd {
  #members: readonly ModelMember[] = [];
  #voters: readonly NodeId[] = [];
  readonly #changes: MemberChange[] = [];
  #joined = 0;
  epoch = 0;
  servers: readonly NodeId[];

  constructor(servers: readonly NodeId[]) {
    this.servers = servers;
    this.#list(servers.map((nodeId) => ({ nodeId, id: this.#nextId(), isLearner: false })));
  }

  get members(): readonly ModelMember[] {
    return this.#members;
  }

  get voters(): readonly NodeId[] {
    return this.#voters;
  }

  /** All changes so far, oldest first. */
  get changes(): readonly MemberChange[] {
    return this.#changes;
  }

  /** Whether a majority of the voters respond. */
  hasMajority(responds: (nodeId: NodeId) => boolean): boolean {
    return this.#voters.filter(responds).length * 2 > this.#voters.length;
  }

  has(nodeId: NodeId): boolean {
    return this.#members.some((member) => member.nodeId === nodeId);
  }

  idOf(nodeId: NodeId): number | undefined {
    return this.#members.find((member) => member.nodeId === nodeId)?.id;
  }

  decide(action: AutopilotAction): void {
    this.epoch += 1;
    this.servers = serversAfter(this.servers, action);
  }

  announce(nodeId: NodeId): void {
    this.#changes.push({ kind: "announce", nodeId });
    this.#list([...this.#without(nodeId), { nodeId, id: this.#nextId(), isLearner: true }]);
  }

  vote(nodeId: NodeId): void {
    this.#changes.push({ kind: "promote", nodeId });
    const id = this.idOf(nodeId) ?? this.#nextId();
    this.#list([...this.#without(nodeId), { nodeId, id, isLearner: false }]);
  }

  remove(nodeId: NodeId): void {
    if (this.has(nodeId)) this.#changes.push({ kind: "remove", nodeId });
    this.#list(this.#without(nodeId));
  }

  #nextId(): number {
    this.#joined += 1;
    return this.#joined;
  }

  #without(nodeId: NodeId): readonly ModelMember[] {
    return this.#members.filter((member) => member.nodeId !== nodeId);
  }

  #list(members: readonly ModelMember[]): void {
    this.#members = members;
    this.#voters = members.flatMap(({ nodeId, isLearner }) => (isLearner ? [] : [nodeId]));
  }
}
