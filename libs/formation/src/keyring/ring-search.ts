import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import { backoffMs, randomInteger, type Instant } from "@cluster-os/std";
import type { FormationContext } from "../context.ts";
import type { Ledger } from "../records/ledger.ts";

/** A member that may have a key that this node lacks. */
export interface Holder {
  readonly nodeId: NodeId;
  readonly address: Address;
  readonly ringKeyId: number;
}

const MAX_HOLDERS = 64;
/** A holder is dropped after this many requests without a response. A real one announces its key again. */
const TRIES_PER_HOLDER = 3;

/** Decides when to request a missing gossip key, and from which member. */
export class RingSearch {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  readonly #holders = new Map<NodeId, Holder & { tries: number }>();
  #requestAt: Instant = Infinity;
  #requestedAt: Instant = -Infinity;
  #tries = 0;

  constructor(context: FormationContext, ledger: Ledger) {
    this.#context = context;
    this.#ledger = ledger;
  }

  get wakeAt(): Instant {
    return this.#requestAt;
  }

  /** Schedules a request to a member that claims to have a missing key. */
  want(holder: Holder, now: Instant): void {
    if (this.#holders.size >= MAX_HOLDERS && !this.#holders.has(holder.nodeId)) return;
    if (!this.#holders.has(holder.nodeId)) this.#tries = 0;
    this.#holders.set(holder.nodeId, { ...holder, tries: this.#holders.get(holder.nodeId)?.tries ?? 0 });
    this.#requestAt = Math.min(
      this.#requestAt,
      Math.max(now, this.#requestedAt + this.#context.config.ringAskMs),
    );
  }

  found(): void {
    const { newestHeld } = this.#ledger.ring.ring;
    for (const [nodeId, { ringKeyId }] of this.#holders)
      if (ringKeyId <= newestHeld) this.#holders.delete(nodeId);
    this.#tries = 0;
    if (this.#holders.size === 0) this.#requestAt = Infinity;
  }

  /** Returns the member to send a request to now, if any. */
  drive(now: Instant): Pick<Holder, "nodeId" | "address"> | undefined {
    const { config, rng } = this.#context;
    const { isBehind } = this.#ledger.ring.ring;
    // An announced key usually arrives without a request, so wait first.
    if (isBehind && this.#requestAt === Infinity)
      this.#requestAt = now + config.ringAskMs * (1 + rng.fraction());
    if (!isBehind && this.#holders.size === 0) this.#requestAt = Infinity;
    if (now < this.#requestAt) return undefined;
    const holders = this.#candidates();
    const chosen = holders[randomInteger(rng, holders.length)];
    this.#tries += 1;
    this.#requestedAt = now;
    const policy = { initialMs: config.ringAskMs, maxMs: config.ringAskMaxMs, factor: 2 };
    this.#requestAt = now + backoffMs(policy, Math.ceil(this.#tries / Math.max(1, holders.length)), rng);
    if (chosen) this.#noteTry(chosen.nodeId);
    return chosen;
  }

  #noteTry(nodeId: NodeId): void {
    const holder = this.#holders.get(nodeId);
    if (!holder) return;
    holder.tries += 1;
    if (holder.tries >= TRIES_PER_HOLDER) this.#holders.delete(nodeId);
  }

  #candidates(): readonly Pick<Holder, "nodeId" | "address">[] {
    const { newestHeld } = this.#ledger.ring.ring;
    const peers = this.#context.peers().filter(({ isAlive, address }) => isAlive && address !== "");
    const holding = peers.filter(({ ringKeyId }) => (ringKeyId ?? 0) > newestHeld);
    const known = [...this.#holders.values(), ...holding];
    return known.length > 0 ? known : peers.filter(({ isServer }) => isServer);
  }
}
