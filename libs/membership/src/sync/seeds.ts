import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { Core } from "../core.ts";
import type { Address } from "../table/member.ts";
import { redialPolicy } from "../config.ts";
import { Redialler } from "./redialler.ts";

export interface Dial {
  readonly address: Address;
  /** The number of earlier attempts. */
  readonly tries: number;
}

/** A discovered node is dropped after this many attempts, once other members are reachable. */
const DISCOVERED_TRIES = 5;
/** The limit on discovered nodes. Any holder of a join key can announce itself under many identities. */
const MAX_DISCOVERED = 1_000;

/**
 * The addresses at which members may be found. If multicast is filtered, nothing else connects two halves of
 * a cluster that started separately. Configured and stored addresses are therefore dialed until an authentic
 * message arrives from them.
 */
export class Seeds {
  readonly #core: Core;
  /** The last known node at each address, or undefined if only the address was configured. */
  readonly #expected = new Map<Address, NodeId | undefined>();
  readonly #expectedDials: Redialler<Address>;
  /**
   * The latest address of each discovered node that has not contacted this one yet. The node may be gone, or
   * its beacon may be replayed from anywhere. So it is dialed at one address on a separate schedule, and
   * never delays the expected addresses.
   */
  readonly #discovered = new Map<NodeId, Address>();
  readonly #discoveredDials: Redialler<NodeId>;

  constructor(core: Core) {
    this.#core = core;
    this.#expectedDials = new Redialler(redialPolicy(core.config), core.rng);
    this.#discoveredDials = new Redialler(redialPolicy(core.config), core.rng);
  }

  get wakeAt(): Instant {
    return Math.min(this.#expectedDials.wakeAt, this.#discoveredDials.wakeAt);
  }

  /**
   * Dials an address without a time limit. If `nodeId` is set, dialing stops once that node is alive at any
   * address.
   */
  expect(address: Address, now: Instant, nodeId?: NodeId): void {
    this.#expected.set(address, nodeId);
    this.#expectedDials.add(address, now);
  }

  /** Records the address at which a possible member was discovered. */
  discover(nodeId: NodeId, address: Address, now: Instant): void {
    if (!this.#discovered.has(nodeId) && this.#discovered.size >= MAX_DISCOVERED) return;
    this.#discovered.set(nodeId, address);
    this.#discoveredDials.add(nodeId, now);
  }

  onResponse(address: Address): void {
    this.#expected.delete(address);
    this.#expectedDials.remove(address);
  }

  /** Returns the addresses to dial now. */
  due(now: Instant): readonly Dial[] {
    return [...this.#dueExpected(now), ...this.#dueDiscovered(now)];
  }

  #dueExpected(now: Instant): readonly Dial[] {
    return this.#expectedDials.due(now).flatMap((address) => {
      const nodeId = this.#expected.get(address);
      const tries = this.#expectedDials.tries(address) - 1;
      const isExpected = nodeId === undefined || (this.#core.isAdmitted(nodeId) && this.#isMissed(nodeId));
      if (isExpected && !this.#isAbandoned(tries, false)) return [{ address, tries }];
      this.onResponse(address);
      return [];
    });
  }

  #dueDiscovered(now: Instant): readonly Dial[] {
    return this.#discoveredDials.due(now).flatMap((nodeId) => {
      const address = this.#discovered.get(nodeId);
      const tries = this.#discoveredDials.tries(nodeId) - 1;
      // The first attempt is made regardless of the node's status, because it may know something that this
      // node does not.
      const isOver = tries > 0 && (this.#isAbandoned(tries, true) || !this.#isMissed(nodeId));
      if (address !== undefined && !isOver) return [{ address, tries }];
      this.#discovered.delete(nodeId);
      this.#discoveredDials.remove(nodeId);
      return [];
    });
  }

  #isAbandoned(tries: number, isHearsay: boolean): boolean {
    const { table, rules } = this.#core;
    return tries >= DISCOVERED_TRIES && rules.mayGiveUp({ isHearsay }) && table.reachable().length > 0;
  }

  /** Whether the node is unknown or failed. */
  #isMissed(nodeId: NodeId): boolean {
    const status = this.#core.table.get(nodeId)?.status;
    return status === undefined || status === "failed";
  }
}
