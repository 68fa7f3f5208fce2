import type { MemberChange, ModelNode } from "./model.ts";
import type { World } from "./world.ts";

/** The state of a node at one moment, as far as it affects etcd. */
export interface RecordedNode {
  /** A "stalled" node runs, but all requests to it time out. */
  readonly power: "on" | "off" | "stalled";
  /** The network partition. Only nodes in the same group reach each other. */
  readonly group: number;
  /** Whether an etcd member runs whenever the node is on. */
  readonly hasMember: boolean;
  /** Whether its member acknowledges writes: it is a voter and reaches a majority of the voters. */
  readonly isServed: boolean;
}

/** The state after a change. */
export interface Moment {
  /** Seconds of virtual time since the start. */
  readonly atS: number;
  /** The membership changes since the previous moment, in order. The model never rejects one. */
  readonly changes: readonly RecordedChange[];
  readonly members: readonly { readonly rank: number; readonly isLearner: boolean }[];
  /** Ordered by rank, starting at 1. */
  readonly machines: readonly RecordedNode[];
}

export interface RecordedChange {
  readonly kind: MemberChange["kind"];
  readonly rank: number;
}

/** Records etcd's states during a run, so that they can be replayed against real etcd. */
export class Recording {
  readonly moments: Moment[] = [];
  #seen = "";
  #changesSeen = 0;

  /** Adds a moment if anything has changed since the last call. */
  record(world: World): void {
    const changes = world.etcd.changes
      .slice(this.#changesSeen)
      .map(({ kind, nodeId }) => ({ kind, rank: world.find(nodeId).rank }));
    this.#changesSeen += changes.length;
    const members = world.etcd.members.map(({ nodeId, isLearner }) => ({
      rank: world.find(nodeId).rank,
      isLearner,
    }));
    const nodes = world.nodes.map((one) => recorded(world, one));
    const seen = JSON.stringify([members, nodes]);
    if (seen === this.#seen && changes.length === 0) return;
    this.#seen = seen;
    this.moments.push({ atS: world.now / 1_000, changes, members, machines: nodes });
  }
}

function recorded(world: World, one: ModelNode): RecordedNode {
  const isUp = world.isUp(one);
  const hasMember = world.hasMember(one);
  return {
    power: isUp ? "on" : one.isOn ? "stalled" : "off",
    group: one.group,
    hasMember,
    isServed: isUp && hasMember && world.etcd.voters.includes(one.nodeId) && world.reachesMajority(one),
  };
}
