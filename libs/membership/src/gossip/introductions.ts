import type { NodeId } from "@cluster-os/identity";
import { shuffled, type Instant } from "@cluster-os/std";
import { statementUpdate, type Core } from "../core.ts";
import type { Body } from "../wire/message.ts";

/** How many members are notified directly of a join or leave. In a larger cluster, they gossip it to the rest. */
export const DIRECT_FANOUT = 64;

export const INTRODUCTION = {
  kind: "sync-data",
  members: [],
  records: [],
  isIntroduction: true,
} satisfies Body;

/**
 * Announces to all members the new nodes that requested it from this node. With gossip, each of n
 * simultaneous joins takes n log n messages. Here each member gets one message with all of them and forwards
 * nothing (ADR 42). The message uses TCP, because it is never repeated.
 */
export class Introductions {
  readonly #core: Core;
  /** In order of arrival. Each node already received the earlier ones in its response. */
  readonly #waiting = new Set<NodeId>();
  #quietAt: Instant = Infinity;
  #latestAt: Instant = Infinity;

  constructor(core: Core) {
    this.#core = core;
  }

  /** The batch is sent after a short quiet period, or at a deadline if nodes keep arriving. */
  get wakeAt(): Instant {
    return Math.min(this.#quietAt, this.#latestAt);
  }

  add(newcomer: NodeId, now: Instant): void {
    const { config, load } = this.#core;
    this.#waiting.add(newcomer);
    this.#quietAt = now + config.newsIntervalMs + load.pauseMs;
    this.#latestAt = Math.min(this.#latestAt, now + config.probeIntervalMs + load.pauseMs);
  }

  wake(now: Instant): void {
    if (now < this.wakeAt) return;
    const { table, outbox, rng } = this.#core;
    // A node that was revoked in the meantime is no longer in the table.
    const newcomers = [...this.#waiting].flatMap((nodeId) => table.memberState(nodeId)?.statement ?? []);
    const updates = newcomers.map((statement) => statementUpdate(this.#core, statement));
    for (const { nodeId, address } of shuffled(rng, table.reachable()).slice(0, DIRECT_FANOUT)) {
      const later = updates.slice(newcomers.findIndex((newcomer) => newcomer.nodeId === nodeId) + 1);
      if (later.length > 0)
        outbox.sendAll({ nodeId, address, byStream: true }, INTRODUCTION, later, INTRODUCTION);
    }
    this.#waiting.clear();
    this.#quietAt = Infinity;
    this.#latestAt = Infinity;
  }
}
