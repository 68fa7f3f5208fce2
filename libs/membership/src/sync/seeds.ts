import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { Core } from "../core.ts";
import type { Address } from "../table/member.ts";
import { redialPolicy } from "../config.ts";
import { Redialler } from "./redialler.ts";

export interface Dial {
  readonly address: Address;
  /** How often it was tried before. */
  readonly tries: number;
}

/** Somebody who was heard is given up after so many tries, once others have answered. */
const HEARSAY_TRIES = 5;
/** So many are tried at a time of those who were only heard: with a join key anybody can be heard under many names. */
const MOST_HEARD = 1_000;

/**
 * Addresses at which members may be. Where groups are filtered nothing else brings two halves together that were started apart: so what
 * was given and what is remembered is never given up, until something genuine comes from there.
 */
export class Seeds {
  readonly #core: Core;
  /** Who was there last; undefined where only the address was given. */
  readonly #expected = new Map<Address, NodeId | undefined>();
  readonly #expectedDials: Redialler<Address>;
  /**
   * Where each was heard last that has not spoken to this machine yet. It may be gone, or somebody plays back from anywhere what it once
   * said: so it is tried at one address, in its own time, and keeps nobody waiting who is expected.
   */
  readonly #heard = new Map<NodeId, Address>();
  readonly #heardDials: Redialler<NodeId>;

  constructor(core: Core) {
    this.#core = core;
    this.#expectedDials = new Redialler(redialPolicy(core.config), core.rng);
    this.#heardDials = new Redialler(redialPolicy(core.config), core.rng);
  }

  get wakeAt(): Instant {
    return Math.min(this.#expectedDials.wakeAt, this.#heardDials.wakeAt);
  }

  /** A member is to be there, for as long as it takes; if it is known which, until that one is alive here, wherever it is now. */
  expect(address: Address, now: Instant, nodeId?: NodeId): void {
    this.#expected.set(address, nodeId);
    this.#expectedDials.add(address, now);
  }

  /** Somebody who may be a member was heard there. */
  hear(nodeId: NodeId, address: Address, now: Instant): void {
    if (!this.#heard.has(nodeId) && this.#heard.size >= MOST_HEARD) return;
    this.#heard.set(nodeId, address);
    this.#heardDials.add(nodeId, now);
  }

  answered(address: Address): void {
    this.#expected.delete(address);
    this.#expectedDials.remove(address);
  }

  /** Those to dial now. */
  due(now: Instant): readonly Dial[] {
    return [...this.#dueExpected(now), ...this.#dueHeard(now)];
  }

  #dueExpected(now: Instant): readonly Dial[] {
    return this.#expectedDials.due(now).flatMap((address) => {
      const nodeId = this.#expected.get(address);
      const tries = this.#expectedDials.tries(address) - 1;
      const isExpected = nodeId === undefined || (this.#core.isAdmitted(nodeId) && this.#isMissed(nodeId));
      if (isExpected && !this.#isGivenUp(tries, false)) return [{ address, tries }];
      this.answered(address);
      return [];
    });
  }

  #dueHeard(now: Instant): readonly Dial[] {
    return this.#heardDials.due(now).flatMap((nodeId) => {
      const address = this.#heard.get(nodeId);
      const tries = this.#heardDials.tries(nodeId) - 1;
      // At first whatever is held of it here: it may know what this machine does not.
      const isOver = tries > 0 && (this.#isGivenUp(tries, true) || !this.#isMissed(nodeId));
      if (address !== undefined && !isOver) return [{ address, tries }];
      this.#heard.delete(nodeId);
      this.#heardDials.remove(nodeId);
      return [];
    });
  }

  #isGivenUp(tries: number, isHearsay: boolean): boolean {
    const { table, rules } = this.#core;
    return tries >= HEARSAY_TRIES && rules.mayGiveUp({ isHearsay }) && table.reachable().length > 0;
  }

  /** A member of which nothing is heard. */
  #isMissed(nodeId: NodeId): boolean {
    const status = this.#core.table.get(nodeId)?.status;
    return status === undefined || status === "failed";
  }
}
