import { smallerMtu, type PathProbeResult } from "@cluster-os/mesh";
import type { Clock, Instant, Logger } from "@cluster-os/std";

/** The interval between probes of a working path. Paths rarely change, and a probe is a dozen packets. */
const RECHECK_MS = 30 * 60_000;
/** The interval after a failed probe: the peer may still be starting, or a new MTU may not be in effect yet. */
const RETRY_MS = 60_000;
/** The delay before a result is confirmed by a second probe, because the interface may be being reconfigured. */
const CONFIRM_MS = 2_000;
/** A large cluster is probed a few peers at a time. A low path MTU shows at every peer behind that path. */
const MAX_PER_PASS = 4;

export interface PathWatchOptions {
  /** The live peers, with their mesh addresses. */
  readonly peers: () => readonly { readonly name: string; readonly address: string }[];
  /** The mesh interface's current MTU in bytes; undefined until it is up. */
  readonly mtu: () => number | undefined;
  readonly probe: (address: string, bytes: number, signal: AbortSignal) => Promise<PathProbeResult>;
  /** Called when the mesh interface needs another MTU. */
  readonly onLimit: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Periodically probes whether full-size mesh packets reach the peers. If an interface has a larger MTU than a switch between the
 * nodes, small packets arrive while every large transfer stalls without an error. The mesh's MTU is then lowered until the
 * interface's MTU changes.
 */
export class PathWatch {
  readonly #options: PathWatchOptions;
  readonly #dueAt = new Map<string, Instant>();
  #allowed: number | undefined;
  #limit: number | undefined;
  #problem: string | undefined;
  /** The peer that responded only to small packets and the probed size, until a second probe confirms it. */
  #unconfirmed: string | undefined;

  constructor(options: PathWatchOptions) {
    this.#options = options;
  }

  /** Describes the problem and the workaround; undefined while there is none. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Returns the mesh's MTU in bytes, given the largest one that this host's interfaces allow. */
  mtuWithin(allowed: number): number {
    if (allowed !== this.#allowed) {
      this.#allowed = allowed;
      this.#limit = undefined;
      this.#problem = undefined;
      this.#dueAt.clear();
    }
    return Math.min(allowed, this.#limit ?? allowed);
  }

  /** Probes the peers that are due. Returns the milliseconds until the next pass if it should run early. */
  async round(signal: AbortSignal): Promise<number | void> {
    const { peers, mtu, probe, clock } = this.#options;
    const bytes = mtu();
    if (bytes === undefined) return;
    const now = clock.now();
    const due = peers().filter(({ address }) => (this.#dueAt.get(address) ?? -Infinity) <= now);
    for (const { name, address } of due.slice(0, MAX_PER_PASS)) {
      const result = await probe(address, bytes, signal);
      if (signal.aborted) return;
      if (result === "small" && this.#unconfirmed !== `${name} ${bytes}`) {
        this.#unconfirmed = `${name} ${bytes}`;
        return CONFIRM_MS;
      }
      if (result === "small") this.#limitTo(smallerMtu(bytes) ?? bytes, name, bytes);
      this.#dueAt.set(address, now + (result === "all" ? RECHECK_MS : RETRY_MS));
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
