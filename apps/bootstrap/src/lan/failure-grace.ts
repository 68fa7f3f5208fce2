import type { Instant } from "@cluster-os/std";
import { addressesOf, isLive, type LanMember } from "./addresses.ts";

/**
 * Keeps translating a failed member's address for a while. Gossip declares a node failed a few seconds after its bootstrap has
 * crashed, although its mesh and its jobs still work. Its firewall would drop the users' untranslated connections.
 */
export class FailureGrace {
  readonly #graceMs: number;
  /** By member index. */
  #deadlines = new Map<number, number>();

  constructor(graceMs: number) {
    this.#graceMs = graceMs;
  }

  /**
   * Returns the members, with those in their grace period as suspects. `translated` returns the address that the table has
   * for an index. A live member that uses this address ends the grace period.
   */
  apply(
    members: readonly LanMember[],
    translated: (index: number) => string | undefined,
    now: Instant,
  ): readonly LanMember[] {
    const used = new Set(members.filter(isLive).flatMap(addressesOf));
    const previous = this.#deadlines;
    this.#deadlines = new Map();
    return members.map(({ index, member }) => {
      const address = member.status === "failed" ? translated(index) : undefined;
      const deadline = previous.get(index) ?? now + this.#graceMs;
      if (address === undefined || used.has(address) || deadline <= now) return { index, member };
      this.#deadlines.set(index, deadline);
      const description = { lan: { addresses: [address], isTranslated: true } };
      return { index, member: { name: member.name, status: "suspect", address: "", description } };
    });
  }

  /** The time until the next grace period ends, if any runs. */
  remainingMs(now: Instant): number | undefined {
    return this.#deadlines.size === 0 ? undefined : Math.max(1, Math.min(...this.#deadlines.values()) - now);
  }
}
