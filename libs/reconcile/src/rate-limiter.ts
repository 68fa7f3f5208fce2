import { backoffMs, invariant, type BackoffPolicy, type Instant, type Rng } from "@cluster-os/std";

export interface TokenBucketOptions {
  /** The sustained rate. */
  readonly perSecond: number;
  /** The bucket's capacity. */
  readonly burst: number;
}

/** A token bucket that refills at a constant rate. If it is empty, callers reserve a future token. */
export class TokenBucket {
  readonly #perMs: number;
  readonly #burst: number;
  #tokens: number;
  #filledAt: Instant | undefined;

  constructor({ perSecond, burst }: TokenBucketOptions) {
    invariant(perSecond > 0 && burst >= 1, "a bucket without tokens would block its queue forever");
    this.#perMs = perSecond / 1000;
    this.#burst = burst;
    this.#tokens = burst;
  }

  /** Reserves a token and returns the milliseconds until it may be used. Tokens are reserved in call order. */
  reserve(now: Instant): number {
    const elapsed = Math.max(0, now - (this.#filledAt ?? now));
    this.#filledAt = Math.max(now, this.#filledAt ?? now);
    this.#tokens = Math.min(this.#burst, this.#tokens + elapsed * this.#perMs) - 1;
    return this.#tokens >= 0 ? 0 : Math.ceil(-this.#tokens / this.#perMs);
  }
}

export interface RateLimiterOptions {
  readonly rng: Rng;
  /** Backoff per key. Default: starts at 5 ms and doubles up to 1000 s, with 50% jitter. */
  readonly perKey?: BackoffPolicy;
  /** The limit on retries across all keys. Default: 10 per second, with a burst of 100. */
  readonly overall?: TokenBucketOptions;
}

/** client-go's defaults (util/workqueue, DefaultTypedControllerRateLimiter), with jitter. */
const PER_KEY: BackoffPolicy = { initialMs: 5, maxMs: 1_000_000, factor: 2 };
const OVERALL: TokenBucketOptions = { perSecond: 10, burst: 100 };

/**
 * Computes the retry delay of a failed key as the longer of two delays. The per-key backoff limits the cost
 * of one bad key. The shared token bucket limits the cost of an outage that fails every key.
 */
export class RateLimiter {
  readonly #rng: Rng;
  readonly #perKey: BackoffPolicy;
  readonly #overall: TokenBucket;
  readonly #failures = new Map<string, number>();

  constructor({ rng, perKey = PER_KEY, overall = OVERALL }: RateLimiterOptions) {
    this.#rng = rng;
    this.#perKey = perKey;
    this.#overall = new TokenBucket(overall);
  }

  /** Records a failure of the key and returns the retry delay in milliseconds. */
  next(key: string, now: Instant): number {
    const failures = this.failures(key) + 1;
    this.#failures.set(key, failures);
    return Math.max(backoffMs(this.#perKey, failures, this.#rng), this.#overall.reserve(now));
  }

  /** The key's consecutive failures. */
  failures(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  /** Resets the failure count after the key succeeded or was deleted. */
  forget(key: string): void {
    this.#failures.delete(key);
  }
}
