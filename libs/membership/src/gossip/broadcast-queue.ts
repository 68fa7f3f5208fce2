interface Broadcast {
  readonly subject: string;
  readonly bytes: Uint8Array;
  /** A global sequence number. Higher is newer. */
  readonly order: number;
  sentCount: number;
}

export interface TakeOptions {
  /** The total size limit, in bytes. */
  readonly budget: number;
  /** The size limit per update, in bytes. */
  readonly largest: number;
  /** The framing overhead per update, in bytes. */
  readonly overhead: number;
  /** How often an update is sent in total. */
  readonly limit: number;
  /** Whether this counts as a transmission. It does not if the receiver may be down. */
  readonly isCounted: boolean;
  /** Only updates queued after this value of `newest`. Default: all. */
  readonly after?: number;
}

/**
 * The updates waiting to be gossiped. Each is sent a limited number of times and then dropped. A new update
 * replaces an older one about the same subject (SWIM section 4.1).
 */
export class BroadcastQueue {
  readonly #broadcasts = new Map<string, Broadcast>();
  #order = 0;

  get isEmpty(): boolean {
    return this.#broadcasts.size === 0;
  }

  /** The sequence number of the newest update. */
  get newest(): number {
    return this.#order;
  }

  /** Queues an update. A nonzero `sentCount` reduces its remaining transmissions. */
  put(subject: string, bytes: Uint8Array, sentCount = 0): void {
    this.#order += 1;
    this.#broadcasts.set(subject, { subject, bytes, order: this.#order, sentCount });
  }

  /**
   * Takes updates of up to `budget` bytes in total, including `overhead`. The least sent come first, then the
   * newest. An update is dropped after `limit` transmissions.
   */
  take({ budget, largest, overhead, limit, isCounted, after = 0 }: TakeOptions): readonly Uint8Array[] {
    const taken: Broadcast[] = [];
    let room = budget;
    for (const broadcast of this.#byNeed()) {
      if (broadcast.order <= after) continue;
      const size = broadcast.bytes.length + overhead;
      if (size > room || broadcast.bytes.length > largest) continue;
      room -= size;
      taken.push(broadcast);
    }
    if (isCounted) for (const broadcast of taken) this.#countSent(broadcast, limit);
    return taken.map(({ bytes }) => bytes);
  }

  /** Takes one update that exceeds `largest` bytes and therefore never fits in a datagram. */
  takeLarge({
    largest,
    limit,
    after = 0,
  }: Pick<TakeOptions, "largest" | "limit" | "after">): Uint8Array | undefined {
    const large = this.#byNeed().find(({ bytes, order }) => bytes.length > largest && order > after);
    if (large) this.#countSent(large, limit);
    return large?.bytes;
  }

  #byNeed(): Broadcast[] {
    return [...this.#broadcasts.values()].sort(
      (left, right) => left.sentCount - right.sentCount || right.order - left.order,
    );
  }

  #countSent(broadcast: Broadcast, limit: number): void {
    broadcast.sentCount += 1;
    if (broadcast.sentCount >= limit) this.#broadcasts.delete(broadcast.subject);
  }
}

/** Returns how often to send an update so that it reaches all `memberCount` members despite some loss. */
export function retransmitLimit(factor: number, memberCount: number): number {
  return Math.ceil(factor * Math.max(1, Math.log10(memberCount + 1)));
}
