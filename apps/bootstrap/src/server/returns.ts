import { nodeName, type NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { View } from "../view.ts";

/** The wait for the next node, in multiples of `failedServerGrace`: 30 minutes by default. */
const GRACES = 6;

/**
 * Tells nodes that are not switched on yet from failed ones. Gossip's table is not stored, so after a start of the whole cluster, it has no
 * entry for a node that has not returned. Such nodes are awaited for as long as others keep returning.
 */
export class Returns {
  readonly #view: Pick<View, "roster" | "members">;
  #present = 0;
  #lastReturnAt: Instant = -Infinity;
  #awaited: readonly NodeId[] = [];

  constructor(view: Pick<View, "roster" | "members">) {
    this.#view = view;
  }

  /** The nodes that must not be replaced yet, as of the last {@link update}. */
  get awaited(): readonly NodeId[] {
    return this.#awaited;
  }

  /** Why autopilot must wait, if it must. */
  blocker(servers: readonly NodeId[]): string | undefined {
    const names = servers.filter((server) => this.#awaited.includes(server)).map(nodeName);
    return names.length > 0
      ? `the cluster has just started, and ${names.join(" and ")} may still be switched on`
      : undefined;
  }

  update(now: Instant, graceMs: number): void {
    const present = new Set(this.#view.members().map(({ member }) => member.nodeId));
    if (present.size > this.#present) this.#lastReturnAt = now;
    this.#present = present.size;
    const isWaiting = now - this.#lastReturnAt < GRACES * graceMs;
    const roster = isWaiting ? this.#view.roster() : [];
    this.#awaited = roster.flatMap(({ nodeId }) => (present.has(nodeId) ? [] : [nodeId]));
  }
}
