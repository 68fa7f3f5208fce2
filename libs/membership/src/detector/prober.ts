import type { NodeId } from "@cluster-os/identity";
import { randomInteger, type Instant, type Rng } from "@cluster-os/std";
import type { Awareness } from "./awareness.ts";
import type { MembershipConfig } from "../config.ts";
import { ProbeOrder } from "./probe-order.ts";

export type ProbeAction =
  | { readonly kind: "ping"; readonly target: NodeId; readonly sequence: number }
  /** Request indirect probes of the target, then call {@link Prober.onRelaysRequested} with their number. */
  | { readonly kind: "probe-indirectly"; readonly target: NodeId; readonly sequence: number }
  /** No direct or indirect ack arrived in time. */
  | { readonly kind: "no-response"; readonly target: NodeId };

interface Probe {
  readonly target: NodeId;
  readonly sequence: number;
  /** When to request indirect probes. Undefined once they were requested. */
  indirectAt: Instant | undefined;
  hasResponse: boolean;
  relayCount: number;
  nackCount: number;
}

type ProberConfig = Pick<MembershipConfig, "probeIntervalMs" | "probeTimeoutMs">;

/**
 * Probes one member per interval (SWIM section 3.1), and slows down while this node is unhealthy (Lifeguard
 * section IV-A).
 */
export class Prober {
  readonly #config: ProberConfig;
  readonly #awareness: Awareness;
  readonly #order: ProbeOrder;
  #sequence: number;
  #probe: Probe | undefined;
  #nextAt: Instant;

  constructor(config: ProberConfig, awareness: Awareness, rng: Rng, now: Instant) {
    this.#config = config;
    this.#awareness = awareness;
    this.#order = new ProbeOrder(rng);
    // Start at a random number, so that an ack to a ping from before a restart does not match.
    this.#sequence = randomInteger(rng, 2 ** 31);
    // Stagger the probes of nodes that started together.
    this.#nextAt = now + rng.fraction() * config.probeIntervalMs;
  }

  get wakeAt(): Instant {
    return this.#probe?.indirectAt ?? this.#nextAt;
  }

  /** Allocates a sequence number. Relayed pings use the same counter. */
  takeSequence(): number {
    this.#sequence += 1;
    return this.#sequence;
  }

  /** Returns the actions that are due. `candidates` are the members that can be probed. */
  step(now: Instant, candidates: readonly NodeId[]): readonly ProbeAction[] {
    const actions: ProbeAction[] = [];
    const probe = this.#probe;
    if (probe?.indirectAt !== undefined && now >= probe.indirectAt) {
      probe.indirectAt = undefined;
      if (!probe.hasResponse)
        actions.push({ kind: "probe-indirectly", target: probe.target, sequence: probe.sequence });
    }
    if (now < this.#nextAt) return actions;
    if (probe && !probe.hasResponse) {
      this.#lowerHealth(probe);
      actions.push({ kind: "no-response", target: probe.target });
    }
    return [...actions, ...this.#startProbe(now, candidates)];
  }

  onRelaysRequested(count: number): void {
    if (this.#probe) this.#probe.relayCount = count;
  }

  /** Handles an ack, and returns whether it belongs to the current probe. */
  onResponse(sequence: number): boolean {
    if (this.#probe?.sequence !== sequence || this.#probe.hasResponse) return false;
    this.#probe.hasResponse = true;
    this.#probe.indirectAt = undefined;
    this.#awareness.apply(-1);
    return true;
  }

  /** Handles a nack: a relay is reachable, but has no ack from the target. */
  nacked(sequence: number): void {
    if (this.#probe?.sequence === sequence) this.#probe.nackCount += 1;
  }

  postpone(ms: number): void {
    this.#nextAt += ms;
    if (this.#probe?.indirectAt !== undefined) this.#probe.indirectAt += ms;
  }

  #startProbe(now: Instant, candidates: readonly NodeId[]): readonly ProbeAction[] {
    const interval = this.#awareness.scale(this.#config.probeIntervalMs);
    this.#nextAt = now + interval;
    const target = this.#order.next(candidates);
    if (target === undefined) {
      this.#probe = undefined;
      return [];
    }
    const sequence = this.takeSequence();
    const indirectAt = now + this.#awareness.scale(this.#config.probeTimeoutMs);
    this.#probe = { target, sequence, indirectAt, hasResponse: false, relayCount: 0, nackCount: 0 };
    return [{ kind: "ping", target, sequence }];
  }

  /**
   * Lowers local health. Relays that send neither ack nor nack indicate a local problem, unlike a missing ack
   * alone.
   */
  #lowerHealth(probe: Probe): void {
    this.#awareness.apply(probe.relayCount === 0 ? 1 : Math.max(0, probe.relayCount - probe.nackCount));
  }
}
