import type { NodeId } from "@cluster-os/identity";
import { shuffled, type Instant } from "@cluster-os/std";
import { statementNews, type Core } from "../core.ts";
import type { Body } from "../wire/message.ts";

/** So many members are told one by one of who comes or leaves. In a larger cluster they tell the rest. */
export const DIRECT_FANOUT = 64;

export const INTRODUCTION = {
  kind: "sync-data",
  members: [],
  facts: [],
  isIntroduction: true,
} satisfies Body;

/**
 * Tells all members of the newcomers that asked this node for it. By gossip each of n that come at once is told n log n times; here each
 * member gets one message with all of them, and passes on nothing (ADR 42). It goes by a stream, since nobody repeats it.
 */
export class Introductions {
  readonly #core: Core;
  /** In the order in which they came. Each has had those before it in its answer. */
  readonly #waiting = new Set<NodeId>();
  #quietAt: Instant = Infinity;
  #latestAt: Instant = Infinity;

  constructor(core: Core) {
    this.#core = core;
  }

  /** When no more have come for a moment, and soon even if they keep coming. */
  get wakeAt(): Instant {
    return Math.min(this.#quietAt, this.#latestAt);
  }

  add(newcomer: NodeId, now: Instant): void {
    const { config, lateness } = this.#core;
    this.#waiting.add(newcomer);
    this.#quietAt = now + config.newsIntervalMs + lateness.pauseMs;
    this.#latestAt = Math.min(this.#latestAt, now + config.probeIntervalMs + lateness.pauseMs);
  }

  wake(now: Instant): void {
    if (now < this.wakeAt) return;
    const { table, outbox, rng } = this.#core;
    // Who was revoked meanwhile is in the table no more.
    const newcomers = [...this.#waiting].flatMap((nodeId) => table.standing(nodeId)?.statement ?? []);
    const news = newcomers.map((statement) => statementNews(this.#core, statement));
    for (const { nodeId, address } of shuffled(rng, table.reachable()).slice(0, DIRECT_FANOUT)) {
      const later = news.slice(newcomers.findIndex((newcomer) => newcomer.nodeId === nodeId) + 1);
      if (later.length > 0)
        outbox.sendAll({ nodeId, address, byStream: true }, INTRODUCTION, later, INTRODUCTION);
    }
    this.#waiting.clear();
    this.#quietAt = Infinity;
    this.#latestAt = Infinity;
  }
}
