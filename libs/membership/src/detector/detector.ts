import type { NodeId } from "@cluster-os/identity";
import { shuffled, type Instant } from "@cluster-os/std";
import { resolveReportedAddress, withoutZone } from "../address.ts";
import { receiverOf, sendTo, type Core } from "../core.ts";
import type { Address } from "../table/member.ts";
import type { Body } from "../wire/message.ts";
import { Prober, type ProbeAction } from "./prober.ts";
import { Relays } from "./relays.ts";

/** The fraction of the probe timeout after which a relay sends a nack (Lifeguard). */
const NACK_SHARE = 0.8;
/** How many recent pings are timed, even after their probe has ended. A late ack shows how busy both nodes are. */
const TIMED_PINGS = 8;

/**
 * The failure detector. It pings members in turn, requests indirect probes, and relays probes for others. If
 * no ack arrives in time, it also pings over TCP, because a member that loses datagrams to a flood or a
 * firewall is still alive.
 */
export class Detector {
  readonly #core: Core;
  readonly #prober: Prober;
  readonly #relays = new Relays();
  #pings: readonly { readonly target: NodeId; readonly sequence: number; readonly at: Instant }[] = [];
  readonly #onNoResponse: (nodeId: NodeId, now: Instant) => void;

  constructor(core: Core, onNoResponse: (nodeId: NodeId, now: Instant) => void, now: Instant) {
    this.#core = core;
    this.#onNoResponse = onNoResponse;
    this.#prober = new Prober(core.config, core.awareness, core.rng, now);
  }

  get wakeAt(): Instant {
    return Math.min(this.#prober.wakeAt, this.#relays.wakeAt);
  }

  wake(now: Instant): void {
    if (now >= this.#prober.wakeAt) {
      const candidates = this.#core.self.hasLeft
        ? []
        : this.#core.table.reachable().map(({ nodeId }) => nodeId);
      for (const action of this.#prober.step(now, candidates)) this.#execute(action, now);
    }
    for (const { origin, originAddress, originSequence } of this.#relays.dueNacks(now)) {
      this.#send(origin, { kind: "nack", sequence: originSequence }, originAddress);
    }
  }

  postpone(ms: number): void {
    this.#prober.postpone(ms);
  }

  /** Handles an ack to one of this node's pings. */
  acknowledged(sequence: number): void {
    if (this.#prober.onResponse(sequence)) return;
    const relay = this.#relays.onResponse(sequence);
    if (relay) this.#send(relay.origin, { kind: "ack", sequence: relay.originSequence }, relay.originAddress);
  }

  /**
   * Measures the round trip of an ack that arrived over UDP. Only the target's direct ack counts. An ack
   * through a relay or TCP responds to a later ping, and indicates loss instead of queueing (Karn's
   * algorithm, RFC 6298 section 3).
   */
  time(sender: NodeId, sequence: number, now: Instant): void {
    const ping = this.#pings.find((sent) => sent.sequence === sequence && sent.target === sender);
    if (ping) this.#core.load.recordRoundTrip(now - ping.at);
  }

  nacked(sequence: number): void {
    this.#prober.nacked(sequence);
  }

  /**
   * Pings a target for another node. This node's own address for the target takes precedence over the
   * reported one.
   */
  relay(
    origin: NodeId,
    from: Address,
    request: Body & { readonly kind: "ping-request" },
    now: Instant,
  ): void {
    if (!this.#core.isAdmitted(request.target)) return;
    const receiver =
      receiverOf(this.#core, request.target) ??
      receiverOf(this.#core, request.target, resolveReportedAddress(request.address, from));
    if (!receiver) return;
    const sequence = this.#prober.takeSequence();
    const { probeTimeoutMs, probeIntervalMs } = this.#core.config;
    const times = { nackAt: now + probeTimeoutMs * NACK_SHARE, dropAt: now + 2 * probeIntervalMs };
    this.#relays.add(sequence, { origin, originAddress: from, originSequence: request.sequence }, times);
    this.#send(request.target, { kind: "ping", sequence }, receiver.address);
  }

  #execute(action: ProbeAction, now: Instant): void {
    switch (action.kind) {
      case "ping":
        this.#pings = [...this.#pings, { ...action, at: now }].slice(-TIMED_PINGS);
        return this.#send(action.target, { kind: "ping", sequence: action.sequence });
      case "probe-indirectly":
        return this.#requestIndirectProbes(action.target, action.sequence);
      case "no-response":
        return this.#onNoResponse(action.target, now);
      default:
        action satisfies never;
    }
  }

  #requestIndirectProbes(target: NodeId, sequence: number): void {
    const { table, config, rng } = this.#core;
    const others = table.reachable().filter(({ nodeId, status }) => nodeId !== target && status === "alive");
    const relays = shuffled(rng, others).slice(0, config.indirectProbes);
    const address = withoutZone(table.get(target)?.address ?? "");
    for (const { nodeId } of relays) this.#send(nodeId, { kind: "ping-request", sequence, target, address });
    this.#prober.onRelaysRequested(relays.length);
    const receiver = receiverOf(this.#core, target);
    if (receiver) sendTo(this.#core, { ...receiver, byStream: true }, { kind: "ping", sequence });
  }

  #send(nodeId: NodeId, body: Body, address?: Address): void {
    const receiver = receiverOf(this.#core, nodeId, address);
    if (receiver) sendTo(this.#core, receiver, body);
  }
}
