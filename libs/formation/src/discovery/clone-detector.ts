import { equalBytes, type Instant } from "@cluster-os/std";
import type { Address } from "@cluster-os/membership";
import { isLaterStart, type ReceivedBeacon } from "./beacon.ts";
import { diagnose, type FormationContext } from "../context.ts";

/** Before this uptime, a beacon with this identity may come from this host's previous process. */
const OWN_ECHO_MS = 3_000;

/**
 * Detects that another host runs with this identity (a cloned disk), and decides which one stops. Two nodes
 * with one name would keep taking over each other's address, tunnel and Kubernetes node.
 *
 * The host that started last stays, because members reject messages from before a node's last start anyway.
 * With equal boot counters, the greater random instance stays. A replay of this host's own beacon is never
 * later, so an attacker cannot make it stop.
 */
export class CloneDetector {
  readonly #context: FormationContext;
  readonly #instance: Uint8Array;
  readonly #startedAt: Instant;
  #hasYielded = false;

  constructor(context: FormationContext, instance: Uint8Array, startedAt: Instant) {
    this.#context = context;
    this.#instance = instance;
    this.#startedAt = startedAt;
  }

  /** Whether this host has stopped in favor of the other. It stays true until the process exits. */
  get hasYielded(): boolean {
    return this.#hasYielded;
  }

  /** Handles a beacon with this node's own ID. */
  onBeacon(beacon: ReceivedBeacon, from: Address, now: Instant): void {
    if (equalBytes(beacon.instance, this.#instance) || now - this.#startedAt < OWN_ECHO_MS) return;
    const { nodeId } = this.#context.identity;
    diagnose(this.#context, { kind: "duplicate-identity", nodeId, address: from }, now);
    const { bootCounter } = this.#context.store.state;
    if (this.#hasYielded || !isLaterStart(beacon, { bootCounter, instance: this.#instance })) return;
    this.#hasYielded = true;
    diagnose(this.#context, { kind: "identity-yielded", address: from }, now, true);
  }
}
