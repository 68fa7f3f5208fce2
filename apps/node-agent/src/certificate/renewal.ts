import type { Rng } from "@cluster-os/std";

export interface Validity {
  /** When the certificate was received, Unix milliseconds. */
  readonly receivedAt: number;
  /** When it expires, Unix milliseconds. */
  readonly expiresAt: number;
}

/**
 * Milliseconds from receipt to renewal: two thirds of the remaining validity, less a jitter of up to a tenth. Nodes that started
 * together then renew at different times, and 20 minutes remain for retries.
 */
export function renewalDelayMs(validity: Validity, rng: Rng): number {
  const lifeMs = Math.max(0, validity.expiresAt - validity.receivedAt);
  return Math.round(lifeMs * (2 / 3 - rng.fraction() / 10));
}
