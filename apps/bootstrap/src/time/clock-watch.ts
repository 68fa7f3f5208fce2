import type { NodeId } from "@cluster-os/identity";
import type { Instant, Timeouts } from "@cluster-os/std";
import { agreement } from "@cluster-os/time";

/** A live server other than this node. */
export interface OtherServer {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly meshAddress: string;
}

export interface ClockWatchOptions {
  readonly servers: () => readonly OtherServer[];
  /** Measures how far this clock is ahead of that server's, in milliseconds. Throws if it does not respond. */
  readonly measureOffset: (server: OtherServer, signal: AbortSignal) => Promise<number>;
  readonly now: () => Instant;
  readonly timeouts: Timeouts;
}

/** How far this clock was ahead of another node's at the last measurement. */
export interface ClockOffset {
  readonly name: string;
  readonly offsetMs: number;
}

/** Short and not scaled, because the query is soon repeated, and an offset can be wrong by half of this. */
const QUERY_TIMEOUT_MS = 1_200;
/** How long to wait for servers that gossip reports as alive but that do not respond, before ignoring them. */
const RESPONSE_WAIT_MS = 15_000;

/**
 * Tracks this node's clock offset from the servers. Certificates are issued only between nodes whose clocks agree, because one
 * that is dated an hour in the future is invalid everywhere else.
 */
export class ClockWatch {
  readonly #options: ClockWatchOptions;
  readonly #waitMs: number;
  #offsets: readonly ClockOffset[] = [];
  #waitingSince: Instant | undefined;
  #isAwaited = false;
  #isIncomplete = false;
  #beforeBootstrap: ((signal: AbortSignal) => Promise<void>) | undefined;

  constructor(options: ClockWatchOptions) {
    this.#options = options;
    this.#waitMs = options.timeouts.ms(RESPONSE_WAIT_MS);
  }

  get offsets(): readonly ClockOffset[] {
    return this.#offsets;
  }

  /** Whether an operation is postponed until the clocks agree. */
  get isAwaited(): boolean {
    return this.#isAwaited;
  }

  /** Whether a server's response is outstanding. It should be queried again soon, because its mesh can come up at any moment. */
  get isIncomplete(): boolean {
    // The waiting operation may have been cancelled, in which case nothing queries again.
    return this.#isIncomplete && this.#options.now() - (this.#waitingSince ?? 0) <= this.#waitMs;
  }

  /** Measures the offsets from all live servers. Returns how many of them did not respond. */
  async measure(signal: AbortSignal): Promise<number> {
    const servers = this.#options.servers();
    const results = await Promise.all(
      servers.map(async (server) => {
        try {
          const limit = AbortSignal.any([signal, AbortSignal.timeout(QUERY_TIMEOUT_MS)]);
          return [{ name: server.name, offsetMs: await this.#options.measureOffset(server, limit) }];
        } catch {
          signal.throwIfAborted();
          return [];
        }
      }),
    );
    this.#offsets = results.flat();
    return servers.length - this.#offsets.length;
  }

  /** Whether this clock agrees with the servers that respond. Unlike {@link mayStart}, it does not mark anything as postponed. */
  async agrees(signal: AbortSignal): Promise<boolean> {
    await this.measure(signal);
    return this.#isClose;
  }

  /** Sets what {@link mayStart} runs first when this node is about to bootstrap a cluster. */
  onBootstrap(run: (signal: AbortSignal) => Promise<void>): void {
    this.#beforeBootstrap = run;
  }

  /** Whether this node may start an operation that issues certificates. While it may not, chrony is correcting the clock. */
  async mayStart(signal: AbortSignal, isBootstrapping: boolean = false): Promise<boolean> {
    if (isBootstrapping) await this.#beforeBootstrap?.(signal);
    const unreachable = await this.measure(signal);
    const now = this.#options.now();
    this.#waitingSince ??= now;
    this.#isIncomplete = unreachable > 0 && now - this.#waitingSince <= this.#waitMs;
    this.#isAwaited = !this.#isClose;
    return !this.#isIncomplete && !this.#isAwaited;
  }

  get #isClose(): boolean {
    return agreement(this.#offsets.map(({ offsetMs }) => offsetMs)).isClose;
  }
}
