import type { NodeId } from "@cluster-os/identity";
import { randomInteger, shuffled, type Rng } from "@cluster-os/std";

/**
 * Picks the next probe target. Every member is probed once, in random order, before any is probed again (SWIM
 * section 4.3), so a dead node is detected within one round. New members are inserted at a random position in
 * the current round.
 */
export class ProbeOrder {
  readonly #rng: Rng;
  #round: NodeId[] = [];
  #known = new Set<NodeId>();

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  next(candidates: readonly NodeId[]): NodeId | undefined {
    const present = new Set(candidates);
    this.#round = this.#round.filter((nodeId) => present.has(nodeId));
    if (this.#round.length === 0) this.#round = shuffled(this.#rng, candidates);
    else this.#insert(candidates.filter((nodeId) => !this.#known.has(nodeId)));
    this.#known = present;
    return this.#round.pop();
  }

  #insert(fresh: readonly NodeId[]): void {
    for (const nodeId of fresh) {
      this.#round.splice(randomInteger(this.#rng, this.#round.length + 1), 0, nodeId);
    }
  }
}
