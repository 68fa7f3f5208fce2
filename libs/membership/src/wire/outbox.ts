import type { NodeId } from "@cluster-os/identity";
import { BroadcastQueue, retransmitLimit, type TakeOptions } from "../gossip/broadcast-queue.ts";
import type { MembershipConfig } from "../config.ts";
import type { Address } from "../table/member.ts";
import { encodeMessage, type Body } from "./message.ts";
import { UPDATE_OVERHEAD_BYTES, roomForUpdates, splitUpdates } from "./packing.ts";
import type { MembershipEffect } from "../protocol.ts";
import type { Sealing } from "./sealing.ts";

/** A message's destination. Without a node ID, any member at that address can decrypt it. */
export interface Receiver {
  readonly address: Address;
  readonly nodeId?: NodeId;
  /** Use TCP even for a small message. */
  readonly byStream?: true;
}

/** A receiver whose node ID is known. */
export type KnownReceiver = Receiver & { readonly nodeId: NodeId };

/** How many datagrams one member gets per round when there is a backlog, such as after a join storm. */
const DATAGRAMS_PER_GOSSIP = 4;

const GOSSIP: Body = { kind: "gossip" };

/** Encrypts outgoing messages, fills them with queued updates, and collects the step's effects. */
export class Outbox {
  readonly #config: MembershipConfig;
  readonly #sealing: Sealing;
  readonly #queue = new BroadcastQueue();
  readonly #gossipRoom: number;
  #effects: MembershipEffect[] = [];
  #memberCount = 1;
  /** The newest update of the last round, and the newest update that the current round skips. */
  #lastRound = 0;
  #leftOut = 0;

  constructor(config: MembershipConfig, sealing: Sealing) {
    this.#config = config;
    this.#sealing = sealing;
    this.#gossipRoom = roomForUpdates(GOSSIP, config.datagramBytes);
  }

  get hasUpdates(): boolean {
    return !this.#queue.isEmpty;
  }

  /** Whether updates were queued after the last round. */
  get hasUnsentUpdates(): boolean {
    return this.hasUpdates && this.#queue.newest > this.#lastRound;
  }

  /** Starts a gossip round with all updates, or only with those queued after the last round. */
  startRound(which: "all" | "unsent"): void {
    this.#leftOut = which === "all" ? 0 : this.#lastRound;
    this.#lastRound = this.#queue.newest;
  }

  /** Sets how many nodes the updates must reach. */
  setMemberCount(memberCount: number): void {
    this.#memberCount = memberCount;
  }

  /** Queues an update for at most `repeats` transmissions. It replaces an older update about the same subject. */
  spread(subject: string, update: Uint8Array, repeats = Infinity): void {
    this.#queue.put(subject, update, Math.max(0, this.#limit() - repeats));
  }

  emit(effect: MembershipEffect): void {
    this.#effects.push(effect);
  }

  /** Returns the effects since the last call, in order. */
  takeEffects(): readonly MembershipEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /** Sends one message without queued updates. Use it if the receiver may be down, so that none are wasted. */
  sendWithoutGossip(to: Receiver, body: Body, updates: readonly Uint8Array[]): void {
    this.#seal(to, body, updates);
  }

  /** Sends one message with `first` and as many queued updates as fit in a datagram. */
  send(to: Receiver, body: Body, first: readonly Uint8Array[] = []): void {
    // The queue is usually empty, so skip the size calculation.
    if (this.#queue.isEmpty) return this.#seal(to, body, first);
    const used = first.reduce((sum, update) => sum + update.length + UPDATE_OVERHEAD_BYTES, 0);
    const room = roomForUpdates(body, this.#config.datagramBytes) - used;
    const others = room > 0 ? this.#take({ budget: room }) : [];
    this.#seal(to, body, [...first, ...others]);
  }

  /** Sends `updates` in as many messages as needed. Messages after the first have the body `rest`. */
  sendAll(to: Receiver, body: Body, updates: readonly Uint8Array[], rest: Body): void {
    const parts = splitUpdates(updates, roomForUpdates(body, this.#config.streamBytes));
    if (parts.length === 0) return this.#seal(to, body, []);
    for (const [index, part] of parts.entries()) this.#seal(to, index === 0 ? body : rest, part);
  }

  /** Sends queued updates to one member. An update that is too large for a datagram is sent alone. */
  gossip(to: KnownReceiver): void {
    const room = this.#gossipRoom;
    const after = this.#leftOut;
    this.#sendParts(to, this.#take({ budget: room * DATAGRAMS_PER_GOSSIP, after }), room);
    const large = this.#queue.takeLarge({ largest: this.#largest(), limit: this.#limit(), after });
    if (large) this.#seal(to, GOSSIP, [large]);
  }

  /**
   * Sends `first` and queued updates to a member that may be down. This does not count towards their
   * transmissions.
   */
  gossipUncounted(to: KnownReceiver, first: readonly Uint8Array[]): void {
    const room = this.#gossipRoom;
    const others = this.#take({ budget: room, after: this.#leftOut, isCounted: false });
    this.#sendParts(to, [...first, ...others], room);
  }

  #sendParts(to: Receiver, updates: readonly Uint8Array[], room: number): void {
    if (updates.length > 0) for (const part of splitUpdates(updates, room)) this.#seal(to, GOSSIP, part);
  }

  #take(options: Pick<TakeOptions, "budget"> & Partial<TakeOptions>): readonly Uint8Array[] {
    return this.#queue.take({
      largest: this.#largest(),
      overhead: UPDATE_OVERHEAD_BYTES,
      limit: this.#limit(),
      isCounted: true,
      ...options,
    });
  }

  #largest(): number {
    return this.#gossipRoom - UPDATE_OVERHEAD_BYTES;
  }

  #limit(): number {
    return retransmitLimit(this.#config.retransmitFactor, this.#memberCount);
  }

  #seal(to: Receiver, body: Body, updates: readonly Uint8Array[]): void {
    const bytes = this.#sealing.seal(encodeMessage({ body, updates }), to.nodeId);
    const { address, byStream } = to;
    this.#effects.push({ kind: "send", to: address, bytes, ...(byStream && { byStream }) });
  }
}
