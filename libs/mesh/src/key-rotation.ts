/** How often a node rotates its WireGuard key, and how long it announces the next key first, in milliseconds. */
export interface RotationPolicy {
  readonly periodMs: number;
  /** Gossip reaches every live member within seconds. An offline member learns both keys when it returns. */
  readonly announceMs: number;
}

export const ROTATION_POLICY: RotationPolicy = { periodMs: 30 * 86_400_000, announceMs: 15_000 };

/** The ages of a node's keys, in milliseconds. */
export interface RotationObserved {
  readonly currentAgeMs: number;
  /** The age of the key that is announced but not yet in use, if there is one. */
  readonly nextAgeMs: number | undefined;
  /** An administrator has requested a new key. */
  readonly isAsked: boolean;
}

/**
 * Returns the next step of a key rotation, or undefined if none is due.
 *
 * - `announce`: generate the next key, store it on disk and publish it. Members add it as a peer without allowed IPs, so
 *   handshakes with it succeed while the current key still carries all traffic.
 * - `switch`: start using the next key. The node immediately handshakes with every peer. When a peer learns that the key is now
 *   current, it moves the allowed IPs to it and removes the old key.
 *
 * A negative age means that the clock was set back, and counts as due. An early rotation only costs a handshake, while a missed
 * one could keep a key in use indefinitely.
 */
export function planRotation(
  { currentAgeMs, nextAgeMs, isAsked }: RotationObserved,
  policy: RotationPolicy = ROTATION_POLICY,
): "announce" | "switch" | undefined {
  if (nextAgeMs !== undefined) return isDue(nextAgeMs, policy.announceMs) ? "switch" : undefined;
  return isAsked || isDue(currentAgeMs, policy.periodMs) ? "announce" : undefined;
}

function isDue(ageMs: number, afterMs: number): boolean {
  return ageMs < 0 || ageMs >= afterMs;
}
