import type { Instant, Logger } from "@cluster-os/std";
import { stepBackProblem } from "@cluster-os/time";

/** What the guard needs of the node. Without these, a server never follows the pool. */
export interface PoolAccess {
  /** How far this clock is ahead of these sources, in milliseconds; undefined if none responds or the clock cannot be set. */
  measure?(sources: readonly string[], signal: AbortSignal): Promise<number | undefined>;
  /** Whether this server has found that the pool does not set its cluster back. Persists across reboots. */
  isPoolTrusted?(): Promise<boolean>;
  setPoolTrusted?(isTrusted: boolean): Promise<void>;
}

const RETRY_MS = 60_000;
const RETRY_AHEAD_MS = 900_000;

/** Decides when a server may start to follow the public pool: once that would not invalidate any certificate. */
export class PoolGuard {
  readonly #access: PoolAccess;
  readonly #logger: Logger;
  #retryAt: Instant | undefined;

  constructor(access: PoolAccess, logger: Logger) {
    this.#access = access;
    this.#logger = logger;
  }

  /** Measures the pool if that is due, and returns whether it is trusted now. `offsetsMs` covers all other servers. */
  async check(
    pool: string,
    offsetsMs: readonly number[],
    now: Instant,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (this.#retryAt !== undefined && now < this.#retryAt) return false;
    this.#retryAt = now + RETRY_MS;
    const aheadMs = await this.#access.measure?.([pool], signal);
    if (aheadMs === undefined) return false;
    const problem = stepBackProblem(pool, aheadMs, offsetsMs);
    if (problem !== undefined) {
      this.#retryAt = now + RETRY_AHEAD_MS;
      this.#logger.warn(problem);
      return false;
    }
    await this.#access.setPoolTrusted?.(true);
    return true;
  }
}
