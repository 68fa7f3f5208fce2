import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { Address } from "../table/member.ts";

/**
 * What a correct member never sends:
 * - "news": an update that is malformed, too large, or not signed by the node that it describes.
 * - "fact": a cluster record that fails verification.
 * - "forged": a message in a member's name from another holder of the gossip key.
 */
export type Misconduct = "news" | "fact" | "forged";

export interface MisconductReport {
  readonly kind: "misconduct";
  /**
   * The claimed sender. For a forged message this is the victim, and only the address identifies the real
   * sender.
   */
  readonly nodeId: NodeId;
  readonly from: Address;
  readonly what: Misconduct;
}

/** The token bucket for invalid updates. While it is empty, the sender's updates are skipped. */
const BURST = 64;
const PER_SECOND = 4;
/** Bounds the memory that a member can consume by using many identities. */
const MAX_TRACKED = 1_024;

interface Allowance {
  left: number;
  at: Instant;
}

/**
 * Tracks members that send invalid data. Each is reported once. After many rejections its updates are skipped
 * for a while, because a signature check costs as much as a thousand cheaper checks. Its pings are still
 * acknowledged and other nodes' reports about it still apply, so a faulty member is not declared failed.
 */
export class MisconductTracker {
  readonly #emit: (violation: MisconductReport) => void;
  readonly #reported = new Set<string>();
  readonly #allowances = new Map<NodeId, Allowance>();

  constructor(emit: (violation: MisconductReport) => void) {
    this.#emit = emit;
  }

  /** Whether this node's updates are currently processed. */
  acceptsUpdatesFrom(nodeId: NodeId, now: Instant): boolean {
    const allowance = this.#allowances.get(nodeId);
    if (!allowance) return true;
    refill(allowance, now);
    if (allowance.left >= BURST) this.#allowances.delete(nodeId);
    return allowance.left >= 1;
  }

  report(violation: Omit<MisconductReport, "kind">, now: Instant): void {
    const { nodeId, what } = violation;
    const name = `${what} ${nodeId}`;
    if (!this.#reported.has(name) && this.#reported.size < MAX_TRACKED) {
      this.#reported.add(name);
      this.#emit({ kind: "misconduct", ...violation });
    }
    // A forged message names the victim, which must not be rate-limited.
    if (what === "forged") return;
    const allowance = this.#allowances.get(nodeId) ?? { left: BURST, at: now };
    refill(allowance, now);
    allowance.left = Math.max(0, allowance.left - 1);
    if (this.#allowances.size < MAX_TRACKED) this.#allowances.set(nodeId, allowance);
  }

  forget(nodeId: NodeId): void {
    this.#allowances.delete(nodeId);
  }
}

function refill(allowance: Allowance, now: Instant): void {
  const earned = (Math.max(0, now - allowance.at) / 1_000) * PER_SECOND;
  allowance.left = Math.min(BURST, allowance.left + earned);
  allowance.at = now;
}
