import type { NodeId } from "@cluster-os/identity";
import { describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import { SLOT_SECONDS } from "./join-slot.ts";

export interface SlotReleaserOptions {
  /** Requests that a server release this node's etcd change lock. Throws unless it did. */
  readonly requestRelease: (server: NodeId, signal: AbortSignal) => Promise<void>;
  /** The other live servers. */
  readonly servers: () => readonly NodeId[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Releases the etcd change lock, for which the next node otherwise waits up to {@link SLOT_SECONDS}. After a membership change
 * etcd holds an election and API servers stall, so the request is retried until it succeeds or the lock expires.
 */
export class SlotReleaser {
  readonly #options: SlotReleaserOptions;
  #pending: { readonly to: NodeId; readonly until: Instant } | undefined;

  constructor(options: SlotReleaserOptions) {
    this.#options = options;
  }

  /** Whether a release is still pending. */
  get isPending(): boolean {
    return this.#pending !== undefined;
  }

  /** Schedules the release after this node's change has completed. `to` is the server that granted the lock. */
  schedule(to: NodeId): void {
    this.#pending = { to, until: this.#options.clock.now() + SLOT_SECONDS * 1000 };
  }

  /** Cancels a pending release, because this node has acquired the lock again. */
  cancel(): void {
    this.#pending = undefined;
  }

  /** Tries the granting server, and then the others, once each. Does not throw if all of them fail. */
  async release(signal: AbortSignal): Promise<void> {
    const { requestRelease, servers, clock, logger } = this.#options;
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
