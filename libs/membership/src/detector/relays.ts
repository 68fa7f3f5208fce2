import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { Address } from "../table/member.ts";

/** A ping sent for another node. */
export interface Relay {
  readonly origin: NodeId;
  readonly originAddress: Address;
  readonly originSequence: number;
}

interface PendingRelay extends Relay {
  nackAt: Instant | undefined;
  readonly dropAt: Instant;
}

/** The maximum number of concurrent relayed pings. */
const LIMIT = 256;

/** The pending relayed pings, by sequence number. */
export class Relays {
  readonly #pending = new Map<number, PendingRelay>();

  add(sequence: number, relay: Relay, times: { readonly nackAt: Instant; readonly dropAt: Instant }): void {
    if (this.#pending.size < LIMIT) this.#pending.set(sequence, { ...relay, ...times });
  }

  /** Removes and returns the relay that an ack belongs to. */
  onResponse(sequence: number): Relay | undefined {
    const relay = this.#pending.get(sequence);
    this.#pending.delete(sequence);
    return relay;
  }

  /** Returns the relays whose nack is due, and drops expired ones. */
  dueNacks(now: Instant): readonly Relay[] {
    const due: Relay[] = [];
    for (const [sequence, relay] of this.#pending) {
      if (relay.nackAt !== undefined && now >= relay.nackAt) {
        relay.nackAt = undefined;
        due.push(relay);
      }
      if (now >= relay.dropAt) this.#pending.delete(sequence);
    }
    return due;
  }

  get wakeAt(): Instant {
    if (this.#pending.size === 0) return Infinity;
    return Math.min(...[...this.#pending.values()].map(({ nackAt, dropAt }) => nackAt ?? dropAt));
  }
}
