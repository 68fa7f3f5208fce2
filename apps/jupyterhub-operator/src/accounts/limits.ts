/** Rate limits. An attempt is charged before it is checked and refunded unless it was wrong, so parallel guesses count. */
import type { Instant } from "@cluster-os/std";

export interface Rate {
  readonly burst: number;
  readonly everyMs: number;
}

/** The prefix of a client whose address may be forged. */
export const UNVERIFIED = "unverified ";

const MAX_KEYS = 20_000;
const MAX_KNOWN_CLIENTS = 8;

/** A token bucket per key. Rejected attempts cost nothing, so no wait is longer than `everyMs`. */
export class Buckets {
  readonly #rate: Rate;
  /** When each bucket is full again, least recently charged first. */
  readonly #fullAt = new Map<string, Instant>();

  constructor(rate: Rate) {
    this.#rate = rate;
  }

  waitMs(key: string, now: Instant): number {
    const { burst, everyMs } = this.#rate;
    return Math.max(0, (this.#fullAt.get(key) ?? now) - now - (burst - 1) * everyMs);
  }

  charge(key: string, now: Instant): void {
    const fullAt = Math.max(this.#fullAt.get(key) ?? now, now) + this.#rate.everyMs;
    this.#fullAt.delete(key);
    for (const [oldest, at] of this.#fullAt) {
      if (at > now && this.#fullAt.size < MAX_KEYS) break;
      this.#fullAt.delete(oldest);
    }
    this.#fullAt.set(key, fullAt);
  }

  refund(key: string): void {
    const fullAt = this.#fullAt.get(key);
    if (fullAt !== undefined) this.#fullAt.set(key, fullAt - this.#rate.everyMs);
  }
}

export type Admission = { readonly waitMs: number } | { readonly refund: () => void };

/** Charges all buckets or none. */
export function admit(charges: readonly (readonly [Buckets, string])[], now: Instant): Admission {
  const waitMs = Math.max(...charges.map(([buckets, key]) => buckets.waitMs(key, now)));
  if (waitMs > 0) return { waitMs };
  for (const [buckets, key] of charges) buckets.charge(key, now);
  return { refund: () => charges.forEach(([buckets, key]) => buckets.refund(key)) };
}

/**
 * The limit per user also holds if the hub invents client addresses. One address cannot exhaust it, because its own
 * limit is lower, and many addresses cannot block an address from which the user has logged in. Unverified clients
 * share no bucket with verified ones.
 */
export class LoginLimits {
  readonly #perClient = new Buckets({ burst: 30, everyMs: 2000 });
  readonly #perUserAndClient = new Buckets({ burst: 5, everyMs: 30_000 });
  readonly #perUser = new Buckets({ burst: 20, everyMs: 10_000 });
  readonly #allUnverified = new Buckets({ burst: 48, everyMs: 500 });
  readonly #knownClients = new Map<string, readonly string[]>();

  admit(name: string, client: string, now: Instant): Admission {
    const isKnown = this.#knownClients.get(name)?.includes(client) === true;
    const isUnverified = client.startsWith(UNVERIFIED);
    return admit(
      [
        [this.#perClient, client],
        [this.#perUserAndClient, `${name} ${client}`],
        ...(isKnown ? [] : [[this.#perUser, isUnverified ? UNVERIFIED + name : name] as const]),
        ...(isUnverified ? [[this.#allUnverified, ""] as const] : []),
      ],
      now,
    );
  }

  remember(name: string, client: string): void {
    const others = this.#knownClients.get(name)?.filter((known) => known !== client) ?? [];
    this.#knownClients.set(name, [client, ...others].slice(0, MAX_KNOWN_CLIENTS));
  }
}

/** For codes and links. They are too long to guess, so there is no shared limit that a stranger could exhaust. */
export const SECRET_RATE: Rate = { burst: 10, everyMs: 10_000 };
