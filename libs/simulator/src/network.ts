import type { Rng } from "@cluster-os/std";

export interface Conditions {
  /** Probability that a datagram is lost. */
  readonly loss: number;
  /** Probability that a datagram is duplicated. */
  readonly duplication: number;
  /** Minimum and maximum latency. The variation reorders datagrams. */
  readonly delayMs: readonly [number, number];
}

/** Larger messages use TCP. They are never randomly lost or duplicated, but a partition still stops them. */
const MAX_DATAGRAM_BYTES = 1_200;
export interface Packet {
  readonly bytes: Uint8Array;
  /** Forces TCP, whatever the size. */
  readonly byStream?: true;
}

/** Exceeds the size of any run, so that two node numbers can be packed into one key. */
const MAX_NODES = 2 ** 16;

/**
 * A network between numbered nodes that drops, duplicates, delays and partitions. Cuts are reference-counted,
 * so that overlapping faults heal independently.
 */
export class SimulatedNetwork {
  readonly #rng: Rng;
  conditions: Conditions;
  /** Whether multicast is delivered. Some switches filter it. */
  hasMulticast = true;
  readonly #cuts = new Map<number, number>();

  constructor(rng: Rng, conditions: Conditions) {
    this.#rng = rng;
    this.conditions = conditions;
  }

  /** Calls `arrive` with the delay of each delivery of the message, of which there are zero, one or two. */
  transmit(from: number, to: number, message: Packet, arrive: (delayMs: number) => void): void {
    if (this.isCut(from, to)) return;
    const { loss, duplication } = this.conditions;
    const isStream = message.byStream ?? message.bytes.length > MAX_DATAGRAM_BYTES;
    if (!isStream && loss > 0 && this.#rng.fraction() < loss) return;
    arrive(this.#delay());
    if (!isStream && duplication > 0 && this.#rng.fraction() < duplication) arrive(this.#delay());
  }

  isCut(from: number, to: number): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(from * MAX_NODES + to);
  }

  /** Drops packets from `from` to `to` until each `cut` has been matched by a `restore`. */
  cut(from: number, to: number): void {
    this.#change(from, to, 1);
  }

  restore(from: number, to: number): void {
    this.#change(from, to, -1);
  }

  #change(from: number, to: number, by: number): void {
    const name = from * MAX_NODES + to;
    const count = (this.#cuts.get(name) ?? 0) + by;
    if (count > 0) this.#cuts.set(name, count);
    else this.#cuts.delete(name);
  }

  #delay(): number {
    const [shortest, longest] = this.conditions.delayMs;
    return shortest + (longest - shortest) * this.#rng.fraction();
  }
}
