import type { Instant } from "@cluster-os/std";
import { send, type Context } from "./context.ts";
import { encodeDifference } from "./difference.ts";
import { encodeManifest, type Manifest, type ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";

/** How many recent snapshots can be the base of a difference. A replica that is further behind gets the full manifest. */
const RECENT = 8;
/** Limits the exponential back-off between full manifests. A follower with much to fetch would waste time processing each one. */
const MAX_DOUBLINGS = 4;

interface Offered {
  readonly sequence: number;
  readonly at: Instant;
  /** Since when the replica has had an unacknowledged offer. */
  readonly since: Instant;
  /** How many full manifests were sent in that time. */
  readonly fullOffers: number;
}

/**
 * Tracks each replica's progress in the leader's epoch and sends it one snapshot at a time, as a difference from the one that it
 * has. A replica that makes no progress gets the full manifest, because it may not support differences or may lack the base.
 */
export class Progress {
  readonly #context: Context;
  /** The newest sequence that each replica has stored. */
  readonly #stored = new Map<ReplicaId, number>();
  readonly #offered = new Map<ReplicaId, Offered>();
  /** Recent snapshots of this epoch, oldest first. */
  #recent: readonly Manifest[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /** Returns the replica's sequence, or 0 if it has no snapshot of this epoch. */
  of(replica: ReplicaId): number {
    return this.#stored.get(replica) ?? 0;
  }

  /** Returns the replicas that have this sequence or a later one. */
  holdersOf(sequence: number): readonly ReplicaId[] {
    return [...this.#stored].flatMap(([replica, stored]) => (stored >= sequence ? [replica] : []));
  }

  /** Records that the leader has committed a snapshot locally, and offers it to the followers. */
  committed(manifest: Manifest, others: readonly ReplicaId[], now: Instant): void {
    this.#recent = [...this.#recent, manifest].slice(-RECENT);
    this.#stored.set(this.#context.self, manifest.sequence);
    for (const replica of others) this.#offer(replica, now);
  }

  /** Records a replica's acknowledgement, and offers it the newest snapshot if it lags. */
  acknowledged(replica: ReplicaId, sequence: number, now: Instant): void {
    this.#stored.set(replica, sequence);
    this.#offer(replica, now);
  }

  #offer(to: ReplicaId, now: Instant): void {
    const newest = this.#recent.at(-1);
    const stored = this.of(to);
    if (!newest || stored >= newest.sequence) return;
    const { retryMs, wholeMs } = this.#context.config;
    const before = this.#offered.get(to);
    const busy = before && stored < before.sequence ? before : undefined;
    const { since, fullOffers } = busy ?? { since: now, fullOffers: 0 };
    if (busy && now < busy.at + retryMs * 2 ** Math.min(fullOffers, MAX_DOUBLINGS)) return;
    const base = this.#recent.find(({ sequence }) => sequence === stored);
    const message = base && now < since + wholeMs ? changeOf(base, newest) : offerOf(newest);
    const isFull = message.kind === "offer";
    this.#offered.set(to, {
      sequence: newest.sequence,
      at: now,
      since,
      fullOffers: fullOffers + Number(isFull),
    });
    send(this.#context, to, message);
  }
}

function offerOf(manifest: Manifest): Message {
  return { kind: "offer", epoch: manifest.epoch, manifest: encodeManifest(manifest) };
}

function changeOf(base: Manifest, next: Manifest): Message {
  const { epoch, sequence } = next;
  return { kind: "change", epoch, base: base.sequence, sequence, difference: encodeDifference(base, next) };
}
