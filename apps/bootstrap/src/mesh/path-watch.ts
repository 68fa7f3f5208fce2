import { smallerMtu, type PathCarries } from "@cluster-os/mesh";
import type { Clock, Instant, Logger } from "@cluster-os/std";

/** A path does not change often, and a look at it is a dozen packets. */
const AGAIN_MS = 30 * 60_000;
/** Who answers nothing has perhaps not come up yet, and what was changed takes a moment. */
const SOON_MS = 60_000;
/** Only what is so twice in a row is believed: somebody may be changing the interface at this moment. */
const SURE_MS = 2_000;
/** Of a large cluster a few at a time: a path that is too narrow shows at any peer behind it. */
const MOST_AT_ONCE = 4;

export interface PathWatchOptions {
  /** Living peers, with their mesh addresses. */
  readonly peers: () => readonly { readonly name: string; readonly address: string }[];
  /** The MTU of the mesh interface as it is, in bytes; undefined until it is up. */
  readonly mtu: () => number | undefined;
  readonly look: (address: string, bytes: number, signal: AbortSignal) => Promise<PathCarries>;
  /** The mesh interface is to have another MTU. */
  readonly onLimit: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Looks now and then whether packets of the mesh's full size reach the peers. Where an interface is set to larger frames than a switch
 * between the machines carries, small packets arrive and every file stalls, and nobody says why. The mesh sends smaller ones then, until
 * the interface is set to another size.
 */
export class PathWatch {
  readonly #options: PathWatchOptions;
  readonly #dueAt = new Map<string, Instant>();
  #allowed: number | undefined;
  #limit: number | undefined;
  #problem: string | undefined;
  /** Who answered small packets only, and of what size it was asked. */
  #doubt: string | undefined;

  constructor(options: PathWatchOptions) {
    this.#options = options;
  }

  /** What is wrong and was done; undefined while all is well. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The MTU for the mesh, in bytes, where this machine's interfaces allow that one. */
  mtuWithin(allowed: number): number {
    if (allowed !== this.#allowed) {
      this.#allowed = allowed;
      this.#limit = undefined;
      this.#problem = undefined;
      this.#dueAt.clear();
    }
    return Math.min(allowed, this.#limit ?? allowed);
  }

  /** Gives the time to the next round in milliseconds where it is to be sooner than usual. */
  async round(signal: AbortSignal): Promise<number | void> {
    const { peers, mtu, look, clock } = this.#options;
    const bytes = mtu();
    if (bytes === undefined) return;
    const now = clock.now();
    const due = peers().filter(({ address }) => (this.#dueAt.get(address) ?? -Infinity) <= now);
    for (const { name, address } of due.slice(0, MOST_AT_ONCE)) {
      const carries = await look(address, bytes, signal);
      if (signal.aborted) return;
      if (carries === "small" && this.#doubt !== `${name} ${bytes}`) {
        this.#doubt = `${name} ${bytes}`;
        return SURE_MS;
      }
      if (carries === "small") this.#limitTo(smallerMtu(bytes) ?? bytes, name, bytes);
      this.#dueAt.set(address, now + (carries === "all" ? AGAIN_MS : SOON_MS));
    }
  }

  #limitTo(limit: number, name: string, bytes: number): void {
    if (limit === this.#limit) return;
    const { onLimit, logger } = this.#options;
    this.#limit = limit;
    this.#problem =
      `packets of ${bytes} bytes do not reach ${name} through the mesh, but small ones do: a device between the nodes ` +
      `drops frames as large as this node's MTU. The mesh is limited to ${limit} bytes until the interface's MTU ` +
      "changes";
    logger.warn(this.#problem);
    onLimit();
  }
}
