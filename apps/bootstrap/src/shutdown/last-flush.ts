import { FlushProgress, type FlushRequest, type LastFlushReport } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { describeError, type Clock, type Logger, type Timeouts } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { PowerHost } from "./host.ts";
import { isTooOld, type Peer } from "./peers.ts";

export const FLUSH_TOPIC = "flush";

/** A request is held this long before it is answered with "not yet". */
const HOLD_MS = 10_000;
const RETRY_MS = 500;
/** A node that gossip considers alive is given up after this long without a response. */
const SILENCE_MS = 30_000;

export interface LastFlushOptions {
  readonly host: Pick<PowerHost, "hasStorage" | "flush" | "isStopping">;
  readonly timeouts: Timeouts;
  readonly clock: Pick<Clock, "now">;
  readonly logger: Logger;
}

/**
 * Keeps a stopping node's Ceph daemons running until the other nodes have written their data. A node that stays on flushes once. A node
 * that is stopping too responds after its own last flush, which waits for no other node, so there is no deadlock.
 */
export class LastFlush {
  readonly #options: LastFlushOptions;
  readonly #ownFlush = Promise.withResolvers<void>();
  /** The latest request of each node. */
  readonly #requests = new Map<NodeId, { id: string; at: number; done: Promise<void> }>();

  constructor(options: LastFlushOptions) {
    this.#options = options;
  }

  /** Call it after this node's last flush. `others` are notified even if this node need not wait, so that they do not wait for it. */
  async finish(
    others: readonly Peer[],
    request: FlushRequest,
    signal: AbortSignal,
  ): Promise<LastFlushReport> {
    const waits = others.map((peer) => this.#await(peer, request, signal));
    this.#ownFlush.resolve();
    return { unconfirmed: (await Promise.all(waits)).filter((problem) => problem !== undefined) };
  }

  /** Handles another node's request, and returns whether this node's data is written. */
  async respond(from: NodeId, { id, runsCeph }: FlushRequest, signal: AbortSignal): Promise<boolean> {
    const earlier = this.#requests.get(from);
    const done = earlier?.id === id ? earlier.done : runsCeph ? this.#flush() : Promise.resolve();
    this.#requests.set(from, { id, at: this.#options.clock.now(), done });
    return Promise.race([done.then(() => true), delay(HOLD_MS, signal).then(() => false)]);
  }

  async #flush(): Promise<void> {
    const { host, logger } = this.#options;
    if (!host.hasStorage()) return;
    if (!(await host.isStopping()))
      await host.flush().catch((error: unknown) => {
        logger.warn("could not flush for a node that is stopping", { error: describeError(error) });
      });
    // The second query notices a power button that was pressed during the flush.
    if (await host.isStopping()) await this.#ownFlush.promise;
  }

  /** Returns why the peer did not confirm, if it is running. */
  async #await(peer: Peer, request: FlushRequest, signal: AbortSignal): Promise<string | undefined> {
    const { clock, timeouts } = this.#options;
    const silenceMs = timeouts.ms(SILENCE_MS);
    let respondedAt = clock.now();
    while (peer.mayBeUp()) {
      const abandon = new AbortController();
      // A node that has asked this one has flushed, and may be off already.
      const hasFlushed = (): boolean =>
        clock.now() - (this.#requests.get(peer.nodeId)?.at ?? -Infinity) < silenceMs;
      const watch = setInterval(
        () => (hasFlushed() || !peer.mayBeUp()) && abandon.abort(),
        timeouts.ms(2 * RETRY_MS),
      );
      try {
        const limit = AbortSignal.any([signal, abandon.signal, AbortSignal.timeout(HOLD_MS + silenceMs / 3)]);
        if (FlushProgress.parse(await peer.request(FLUSH_TOPIC, request, limit)).isDone) break;
        respondedAt = clock.now();
      } catch (error) {
        signal.throwIfAborted();
        if (hasFlushed() || !request.runsCeph) break;
        if (isTooOld(error)) return `${peer.name} runs an older release`;
        if (clock.now() - respondedAt > silenceMs) return `${peer.name}: ${describeError(error)}`;
        await delay(RETRY_MS, signal);
      } finally {
        clearInterval(watch);
      }
    }
    return undefined;
  }
}
