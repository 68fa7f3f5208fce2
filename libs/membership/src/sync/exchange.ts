import type { NodeId } from "@cluster-os/identity";
import { equalBytes, randomInteger, type Instant } from "@cluster-os/std";
import { redialPolicy } from "../config.ts";
import { accusationsAgainst, receiverOf, sendTo, statementUpdate, type Core } from "../core.ts";
import { INTRODUCTION, Introductions } from "../gossip/introductions.ts";
import { HASH_PREFIX_BYTES, Lag } from "./lag.ts";
import type { Address } from "../table/member.ts";
import type { Body, MemberDigest } from "../wire/message.ts";
import { encodeUpdate } from "../gossip/update.ts";
import type { KnownReceiver, Receiver } from "../wire/outbox.ts";
import type { JoinInput } from "../protocol.ts";
import { Redialler } from "./redialler.ts";
import { Seeds, type Dial } from "./seeds.ts";
import { compareMembers, digestOf, syncHash } from "./sync.ts";
import type { Change } from "../table/table.ts";
import { pushPullIntervalMs } from "../timing.ts";

/** A joining node sends its records if they total at most this many bytes, because one of them may admit it. */
const JOIN_RECORDS_BYTES = 262_144;
/** How often a seed is sent the full offer. After that it gets only a hash, because it may be permanently gone. */
const OFFERS_TO_SEED = 5;

/** An empty body for messages that only carry updates. */
const MORE_DATA = { kind: "sync-data", members: [], records: [] } satisfies Body;
/** An empty offer, which makes the receiver send everything. */
const NOTHING: Body = { kind: "sync-offer", members: [], records: [] };

/**
 * Anti-entropy, which repairs what gossip lost. Two nodes compare a hash of their state. If it differs, one
 * lists its incarnations and versions, and each sends what the other lacks. Seeds and failed members are
 * dialed with the same messages, so a healed partition merges automatically.
 */
export class Exchange {
  readonly #core: Core;
  readonly #seeds: Seeds;
  readonly #failed: Redialler<NodeId>;
  readonly #introductions: Introductions;
  readonly #lag = new Lag();
  #regularAt: Instant;
  /** No other seed gets a request to introduce this node before this time, so that the first one can respond. */
  #nextRequestAt: Instant = -Infinity;
  #extraAt: Instant | undefined;
  /** The cached hash and its inputs. It is needed often, and is slow with thousands of members. */
  #hashed: { readonly parts: readonly unknown[]; readonly hash: Uint8Array } | undefined;

  constructor(core: Core, now: Instant) {
    this.#core = core;
    this.#seeds = new Seeds(core);
    this.#failed = new Redialler(redialPolicy(core.config), core.rng);
    this.#introductions = new Introductions(core);
    this.#regularAt = now + this.#intervalMs();
  }

  get wakeAt(): Instant {
    if (this.#core.self.hasLeft) return Infinity;
    return Math.min(
      this.#regularAt,
      this.#extraAt ?? Infinity,
      this.#seeds.wakeAt,
      this.#failed.wakeAt,
      this.#introductions.wakeAt,
    );
  }

  wake(now: Instant): void {
    if (this.#core.self.hasLeft) return;
    for (const seed of this.#seeds.due(now)) this.#dialSeed(seed, now);
    this.#introductions.wake(now);
    for (const nodeId of this.#failed.due(now)) this.#compareWith(nodeId);
    if (now >= this.#regularAt) {
      this.#regularAt = now + this.#intervalMs();
      this.#compareWithAnyone();
    }
    if (this.#extraAt !== undefined && now >= this.#extraAt) {
      this.#extraAt = undefined;
      this.#compareWithAnyone();
    }
  }

  join({ seeds, peers = [] }: JoinInput, now: Instant): void {
    for (const [nodeId, address] of peers) this.#seeds.expect(address, now, nodeId);
    for (const address of seeds) this.#seeds.expect(address, now);
    this.compareSoon(now);
  }

  meet(nodeId: NodeId, address: Address, now: Instant): void {
    this.#seeds.discover(nodeId, address, now);
    this.compareSoon(now);
  }

  /** Schedules one extra comparison, because an update may have been missed. */
  compareSoon(now: Instant): void {
    const { config, rng } = this.#core;
    this.#extraAt ??= now + config.joinPushPullMs * (1 + rng.fraction() / 2);
  }

  /** Records that an authentic message arrived from this address. */
  onResponse(from: Address): void {
    this.#seeds.onResponse(from);
  }

  /**
   * Redials failed members. A new or returning member triggers a comparison, because it may know other
   * unknown members.
   */
  changed(nodeId: NodeId, { previous }: Change, now: Instant): void {
    const { table, config } = this.#core;
    const status = table.get(nodeId)?.status;
    if (status === "failed") this.#failed.add(nodeId, now + config.redialInitialMs);
    else this.#failed.remove(nodeId);
    const isBack = status === "alive" && (previous === "failed" || previous === "left");
    if (previous === undefined || isBack) this.compareSoon(now);
  }

  forget(nodeId: NodeId): void {
    this.#failed.remove(nodeId);
  }

  /** Requests the statement of an admitted sender that is not in the table yet. */
  requestStatement(stranger: KnownReceiver): void {
    const body: Body = { kind: "sync-data", members: [stranger.nodeId], records: [] };
    this.#core.outbox.sendAll(stranger, body, [this.#selfUpdate()], MORE_DATA);
  }

  /** Returns a prefix of the state hash, which is usually enough to detect a difference. */
  hashPrefix(): Uint8Array {
    return this.#hash().subarray(0, HASH_PREFIX_BYTES);
  }

  /** Handles the hash prefix in a member's ack. */
  onHashPrefix(sender: NodeId, hashPrefix: Uint8Array): void {
    const isLagging = this.#lag.isWorthComparing(this.hashPrefix(), hashPrefix);
    if (this.#core.rules.mayCatchUp(isLagging)) this.#compareWith(sender);
  }

  /** Sends a full offer if the sender's hash differs. Returns whether it did. */
  onHash(sender: Receiver, hash: Uint8Array, corrections: readonly Uint8Array[]): boolean {
    if (equalBytes(hash, this.#hash())) return false;
    this.#offer(sender, corrections);
    return true;
  }

  /** Sends what the sender lacks, along with `corrections`, and requests what this node lacks. */
  onOffer(
    sender: KnownReceiver,
    offer: Body & { readonly kind: "sync-offer" },
    corrections: readonly Uint8Array[],
    now: Instant,
  ): void {
    const { records, outbox, self } = this.#core;
    const members = compareMembers(this.#digests(), offer.members);
    const compared = records.compare(offer.records);
    const want = members.want.filter((nodeId) => nodeId !== self.identity.nodeId);
    const updates = [
      ...corrections,
      ...this.#recordUpdates(compared.give),
      ...members.give.flatMap((id) => this.#memberUpdates(id)),
    ];
    const rest = offer.isNewcomer ? INTRODUCTION : MORE_DATA;
    outbox.sendAll(sender, { ...rest, members: want, records: compared.want }, updates, rest);
    if (offer.isNewcomer) this.#introductions.add(sender.nodeId, now);
  }

  /**
   * Requests only records from a sender that is not known to be admitted, because it may have the record that
   * admits it.
   */
  onForeignOffer(sender: Receiver, offer: Body & { readonly kind: "sync-offer" }): void {
    const { want } = this.#core.records.compare(offer.records);
    if (want.length > 0)
      this.#core.outbox.sendAll(sender, { kind: "sync-data", members: [], records: want }, [], MORE_DATA);
  }

  /** Like {@link onForeignOffer}, for a sender that has only sent a hash. */
  onForeignHash(sender: Receiver): void {
    this.#core.outbox.sendWithoutGossip(sender, NOTHING, []);
  }

  /** Sends what the sender requested in its data message. Returns whether there was anything. */
  onData(
    sender: Receiver,
    request: Body & { readonly kind: "sync-data" },
    corrections: readonly Uint8Array[],
  ): boolean {
    const updates = [
      ...this.#recordUpdates(request.records),
      ...request.members.flatMap((nodeId) => this.#memberUpdates(nodeId)),
    ];
    if (updates.length === 0) return false;
    this.#core.outbox.sendAll(sender, MORE_DATA, [...corrections, ...updates], MORE_DATA);
    return true;
  }

  #offer(to: Receiver, corrections: readonly Uint8Array[]): void {
    this.#core.outbox.sendAll(to, this.#offerBody(), [...corrections, this.#selfUpdate()], MORE_DATA);
  }

  #dialSeed({ address, tries }: Dial, now: Instant): void {
    const { outbox, table, config } = this.#core;
    if (tries >= OFFERS_TO_SEED) {
      const body: Body = { kind: "sync-hash", hash: this.#hash() };
      return outbox.sendWithoutGossip({ address }, body, [this.#selfUpdate()]);
    }
    const records = [...this.#core.records.all.keys()];
    const recordUpdates = this.#recordUpdates(records);
    const size = recordUpdates.reduce((sum, update) => sum + update.length, 0);
    const updates =
      size <= JOIN_RECORDS_BYTES ? [...recordUpdates, this.#selfUpdate()] : [this.#selfUpdate()];
    const isNewcomer = table.members().length === 0 && now >= this.#nextRequestAt;
    if (isNewcomer) this.#nextRequestAt = now + config.probeTimeoutMs;
    outbox.sendAll(
      { address },
      { ...this.#offerBody(), ...(isNewcomer && { isNewcomer }) },
      updates,
      MORE_DATA,
    );
  }

  #compareWithAnyone(): void {
    const members = this.#core.table.reachable().filter(({ status }) => status === "alive");
    const chosen = members[randomInteger(this.#core.rng, members.length)];
    if (chosen) this.#compareWith(chosen.nodeId);
  }

  #compareWith(nodeId: NodeId): void {
    const receiver = receiverOf(this.#core, nodeId);
    if (receiver) sendTo(this.#core, receiver, { kind: "sync-hash", hash: this.#hash() });
  }

  #offerBody(): Body & { readonly kind: "sync-offer" } {
    return { kind: "sync-offer", members: this.#digests(), records: this.#core.records.digests() };
  }

  #hash(): Uint8Array {
    const { self, table, records } = this.#core;
    const parts = [self.statement, table.members(), records.digests()];
    if (!this.#hashed || parts.some((part, at) => part !== this.#hashed?.parts[at]))
      this.#hashed = { parts, hash: syncHash(this.#digests(), records.digests()) };
    return this.#hashed.hash;
  }

  #digests(): readonly MemberDigest[] {
    const { self, table } = this.#core;
    const others = table.members().map(({ nodeId }) => digestOf(table.memberState(nodeId)!));
    return [digestOf({ statement: self.statement, accusation: undefined }), ...others];
  }

  #selfUpdate(): Uint8Array {
    return statementUpdate(this.#core, this.#core.self.statement);
  }

  #memberUpdates(nodeId: NodeId): readonly Uint8Array[] {
    if (nodeId === this.#core.self.identity.nodeId) return [this.#selfUpdate()];
    const memberState = this.#core.table.memberState(nodeId);
    if (!memberState) return [];
    return [statementUpdate(this.#core, memberState.statement), ...accusationsAgainst(this.#core, nodeId)];
  }

  #recordUpdates(keys: readonly string[]): readonly Uint8Array[] {
    return keys.flatMap((key) => {
      const record = this.#core.records.all.get(key);
      return record ? [encodeUpdate({ kind: "cluster-record", key, bytes: record.bytes })] : [];
    });
  }

  #intervalMs(): number {
    const { config, table, rng } = this.#core;
    return pushPullIntervalMs(config, table.liveCount) * (0.75 + rng.fraction() / 2);
  }
}
