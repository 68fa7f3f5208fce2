import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import { decisiveSubnets } from "@cluster-os/mesh";
import type { Instant } from "@cluster-os/std";
import { MAX_LAN_SUBNETS, signBeacon, type Beacon, type ReceivedBeacon } from "./beacon.ts";
import type { FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import type { Ledger } from "../records/ledger.ts";

/** About this many members respond to a non-member's beacon, regardless of the cluster size. */
const RESPONDERS = 3;
/** The minimum interval between responses to one node. */
const RESPONSE_INTERVAL_MS = 1_500;
const MAX_RESPONSE_TIMES = 5_000;
/** Shorter than the lifetime of a diagnostic, and longer than neighbors remember a contested identity. */
const YIELDED_BEACON_MS = 45_000;

/** Multicasts this node's beacon periodically, and responds quickly to nodes that are searching for a cluster. */
export class BeaconSender {
  /** A random ID for this start of the process. */
  readonly instance: Uint8Array;
  readonly #context: FormationContext;
  readonly #respondedAt = new Map<NodeId, Instant>();
  #sequence = 0;
  #sendAt: Instant;
  #ledger: Ledger | undefined;

  constructor(context: FormationContext, now: Instant) {
    this.#context = context;
    this.instance = context.rng.bytes(8);
    this.#sendAt = now;
  }

  /** The number of beacons sent, including responses. */
  get sent(): number {
    return this.#sequence;
  }

  get wakeAt(): Instant {
    return this.#sendAt;
  }

  drive(now: Instant, ledger: Ledger | undefined): void {
    const { config, rng, emit } = this.#context;
    // A new member sends a beacon immediately, so that searching nodes can request to join.
    if (ledger !== this.#ledger) this.#sendAt = now;
    this.#ledger = ledger;
    if (now < this.#sendAt) return;
    const period = ledger === undefined ? config.beaconMs : config.memberBeaconMs;
    this.#sendAt = now + period * (0.75 + 0.5 * rng.fraction());
    emit({ kind: "multicast", bytes: this.#beacon() });
    this.#sendToSeeds();
  }

  /**
   * Sends beacons often enough for the clone to notice, but too rarely for other nodes to count both as
   * candidates.
   */
  driveYielded(now: Instant): void {
    if (now < this.#sendAt) return;
    this.#sendAt = now + YIELDED_BEACON_MS;
    this.#context.emit({ kind: "multicast", bytes: this.#beacon() });
  }

  /** Whether this node is one of the few that respond to this beacon. */
  mayRespond({ nodeId, isDirect }: ReceivedBeacon, otherMembers: number, now: Instant): boolean {
    if (!isDirect && this.#context.rng.fraction() >= RESPONDERS / (otherMembers + 1)) return false;
    if (now - (this.#respondedAt.get(nodeId) ?? -Infinity) < RESPONSE_INTERVAL_MS) return false;
    if (this.#respondedAt.size >= MAX_RESPONSE_TIMES) this.#respondedAt.clear();
    this.#respondedAt.set(nodeId, now);
    return true;
  }

  /** Responds with the searching node's join key, if it is known, because that node trusts no other. */
  respond(address: Address, tag: Uint8Array): void {
    const { joinKeys, emit } = this.#context;
    emit({ kind: "send", to: address, bytes: this.#beacon(joinKeys.find(tag)) });
  }

  /** Sends a beacon to another member. */
  sendTo(address: Address): void {
    this.#context.emit({ kind: "send", to: address, bytes: this.#beacon() });
  }

  /**
   * Sends direct beacons to the seeds, which is the only way to be discovered if multicast is filtered. A
   * member also does this for seeds that are not members: one that was offline during bootstrap may be in
   * another cluster by now.
   */
  #sendToSeeds(): void {
    const { seeds, joinKeys, peers, emit } = this.#context;
    const known = new Set(seeds.length > 0 ? peers().map(({ address }) => address) : []);
    const others = seeds.filter((seed) => !known.has(seed));
    if (others.length === 0) return;
    const bytes = this.#beacon(joinKeys.newest, { isDirect: true });
    for (const to of others) emit({ kind: "send", to, bytes });
  }

  #networks(): Pick<Beacon, "lanSubnets" | "routedSubnets" | "addressPlan"> {
    const { addressPlan } = this.#context;
    const all = this.#context.lanSubnets();
    const lanSubnets = [...new Set([...decisiveSubnets(all), ...all])].slice(0, MAX_LAN_SUBNETS);
    if (this.#ledger) return { lanSubnets };
    const routedSubnets = [...decisiveSubnets(this.#context.routedSubnets())];
    return {
      lanSubnets,
      ...(routedSubnets.length > 0 && { routedSubnets }),
      ...(addressPlan && { addressPlan }),
    };
  }

  #beacon(joinKey = this.#context.joinKeys.newest, more: Pick<Beacon, "isDirect"> = {}): Uint8Array {
    const { identity, wireguardKey, sealing, expect, zone, release, store } = this.#context;
    const serverLimits = this.#ledger ? [] : [...(this.#context.serverLimits() ?? [])];
    this.#sequence += 1;
    const beacon = {
      ...(this.#ledger && {
        clusterId: this.#ledger.genesis.clusterId,
        ringKeyId: this.#ledger.ring.ring.newestHeld,
      }),
      wireguardKey,
      sealingKey: sealing.publicKey,
      ...(expect !== undefined && { expect }),
      ...(zone !== undefined && { zone }),
      ...this.#networks(),
      ...(serverLimits.length > 0 && { serverLimits }),
      instance: this.instance,
      bootCounter: store.state.bootCounter,
      sequence: this.#sequence,
      seenCount: store.state.seenCount,
      ...(release && { release }),
      ...more,
      ...(!this.#ledger && store.state.dissolutions.length > 0 && { joinsOnly: true as const }),
    };
    return frame(signBeacon(beacon, identity, joinKey));
  }
}
