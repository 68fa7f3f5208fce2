import type { NodeId } from "@cluster-os/identity";
import type { Distribution, JoinCredentials, NodePlacement } from "@cluster-os/kubernetes";
import type { Clock, Instant, Logger, Timeouts } from "@cluster-os/std";

/** The interval between checks. */
const CHECK_MS = 60_000;
/** The shorter interval while the kubelet has no valid certificate. */
const RETRY_MS = 5_000;
/** A kubelet's bootstrap credentials last fifteen minutes. It gets new ones if it has no certificate after this time. */
const REQUEST_TIMEOUT_MS = 10 * 60_000;

export interface ReadmissionOptions {
  readonly distribution: Pick<Distribution, "kubeletAccess" | "readmit" | "endReadmission">;
  readonly placement: () => NodePlacement;
  /** Returns another ready server. */
  readonly readyServer: () => NodeId | undefined;
  /** Returns undefined if the server cannot grant credentials yet. */
  readonly requestCredentials: (from: NodeId, signal: AbortSignal) => Promise<JoinCredentials | undefined>;
  /** Whether this clock agrees with the reachable servers. With a wrong clock, a valid certificate can appear expired. */
  readonly isClockRight: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly timeouts: Timeouts;
  readonly step: (name: string) => void;
  readonly logger: Logger;
}

/**
 * Gets a new certificate for this node's kubelet after its certificate has expired. That happens if the node was off, or the API
 * was unreachable, for the last third of its lifetime. The kubelet can then no longer authenticate to renew it itself.
 */
export class Readmission {
  readonly #options: ReadmissionOptions;
  #checkAt: Instant = Number.NEGATIVE_INFINITY;
  #requestedAt: Instant | undefined;

  constructor(options: ReadmissionOptions) {
    this.#options = options;
  }

  /** When the next check is due. */
  get dueAt(): Instant {
    return this.#checkAt;
  }

  /** Checks the certificate if a check is due, and replaces it if needed. Errors are thrown, and a later pass retries. */
  async round(kind: "server" | "worker" | "none", signal: AbortSignal): Promise<void> {
    const { distribution, clock, timeouts, step } = this.#options;
    if (kind === "none" || clock.now() < this.#checkAt) return;
    const access = await distribution.kubeletAccess();
    this.#checkAt = clock.now() + timeouts.ms(access === "good" ? CHECK_MS : RETRY_MS);
    switch (access) {
      case "good":
        this.#requestedAt = undefined;
        return;
      case "granted":
        await distribution.endReadmission();
        step("kubelet has another certificate");
        return;
      case "asking":
        this.#requestedAt ??= clock.now();
        if (clock.now() - this.#requestedAt < timeouts.ms(REQUEST_TIMEOUT_MS)) return;
        return this.#readmit(kind, signal);
      case "ended":
        return this.#readmit(kind, signal);
      default:
        access satisfies never;
    }
  }

  async #readmit(kind: "server" | "worker", signal: AbortSignal): Promise<void> {
    const { distribution, placement, clock, logger } = this.#options;
    if (!(await this.#options.isClockRight(signal))) return;
    const credentials = kind === "worker" ? await this.#request(signal) : undefined;
    if (kind === "worker" && !credentials) return;
    logger.warn("the kubelet's certificate has expired or is rejected; requesting a new one", { kind });
    await distribution.readmit({ ...placement(), ...(credentials && { credentials }) }, signal);
    this.#requestedAt = clock.now();
  }

  async #request(signal: AbortSignal): Promise<JoinCredentials | undefined> {
    const from = this.#options.readyServer();
    return from && this.#options.requestCredentials(from, signal);
  }
}
