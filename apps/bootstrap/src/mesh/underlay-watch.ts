import type { Logger } from "@cluster-os/std";

export interface UnderlayWatchOptions {
  /** This node's addresses on the local network. */
  readonly addresses: () => readonly string[];
  /** The peers' mesh addresses. */
  readonly peers: () => readonly string[];
  /** Sends a packet to each address through the mesh. */
  readonly nudge: (addresses: readonly string[]) => Promise<void>;
  readonly logger: Logger;
}

/**
 * Sends a packet to every peer when this node's addresses change, for example with a new lease or access point. WireGuard follows
 * the source of an authenticated packet, so all peers learn the new address within a round trip, before gossip reaches them.
 */
export class UnderlayWatch {
  readonly #options: UnderlayWatchOptions;
  #known: string | undefined;

  constructor(options: UnderlayWatchOptions) {
    this.#options = options;
  }

  async round(): Promise<void> {
    const { addresses, peers, nudge, logger } = this.#options;
    const seen = [...addresses()].sort().join(" ");
    const before = this.#known;
    this.#known = seen;
    if (before === undefined || before === seen || seen === "") return;
    logger.info("this node's addresses changed", { addresses: seen });
    await nudge(peers());
  }
}
