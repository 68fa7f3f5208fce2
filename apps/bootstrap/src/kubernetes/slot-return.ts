import type { NodeId } from "@cluster-os/identity";
import { describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import { SLOT_SECONDS } from "./join-slot.ts";

export interface SlotReturnOptions {
  /** Asks a server to release this node's etcd change lock. Throws unless it did. */
  readonly tell: (server: NodeId, signal: AbortSignal) => Promise<void>;
  /** The other live servers. */
  readonly servers: () => readonly NodeId[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Releases the etcd change lock, for which the next node otherwise waits up to {@link SLOT_SECONDS}. After a membership change
 * etcd holds an election and API servers stall, so the request is retried until it succeeds or the lock expires.
 */
export class SlotReturn {
  readonly #options: SlotReturnOptions;
  #pending: { readonly to: NodeId; readonly until: Instant } | undefined;

  constructor(options: SlotReturnOptions) {
    this.#options = options;
  }

  /** Whether a release is still pending. */
  get isOwed(): boolean {
    return this.#pending !== undefined;
  }

  /** Schedules the release after this node's change has completed. `to` is the server that granted the lock. */
  owe(to: NodeId): void {
    this.#pending = { to, until: this.#options.clock.now() + SLOT_SECONDS * 1000 };
  }

  /** Cancels a pending release, because this node has acquired the lock again. */
  keep(): void {
    this.#pending = undefined;
  }

  /** Tries the granting server, and then the others, once each. Does not throw if all of them fail. */
  async giveBack(signal: AbortSignal): Promise<void> {
    const { tell: requestRelease, servers, clock, logger } = this.#options;
    const pending = this.#pending;
    if (!pending) return;
    if (clock.now() > pending.until) {
      this.#pending = undefined;
      return;
    }
    for (const server of new Set([pending.to, ...servers()])) {
      try {
        await requestRelease(server, signal);
        this.#pending = undefined;
        return;
      } catch (error) {
        signal.throwIfAborted();
        logger.debug("could not release the etcd change lock yet", { reason: describeError(error) });
      }
    }
  }
}
