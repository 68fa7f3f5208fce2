import type { NodeId } from "@cluster-os/identity";
import { equalBytes, randomInteger, type Instant } from "@cluster-os/std";
import { redialPolicy } from "../config.ts";
import { accusationsAgainst, receiverOf, sendTo, statementNews, type Core } from "../core.ts";
import { INTRODUCTION, Introductions } from "../gossip/introductions.ts";
import { GLIMPSE_BYTES, Lag } from "./lag.ts";
import type { Address } from "../table/member.ts";
import type { Body, MemberDigest } from "../wire/message.ts";
import { encodeNews } from "../gossip/news.ts";
import type { KnownReceiver, Receiver } from "../wire/outbox.ts";
import type { JoinInput } from "../protocol.ts";
import { Redialler } from "./redialler.ts";
import { Seeds, type Dial } from "./seeds.ts";
import { compareMembers, digestOf, syncHash } from "./sync.ts";
import type { Change } from "../table/table.ts";
import { pushPullIntervalMs } from "../timing.ts";

/** Who joins brings its facts along if they are no more than this, in bytes: one of them may be what admits it. */
const JOIN_FACTS_BYTES = 262_144;
/** So often a seed is offered everything at once. After that it hears only whether there is anything: it may be gone for ever. */
const OFFERS_TO_SEED = 5;

/** Gives and asks for nothing more: what goes with it counts. */
const MORE_DATA = { kind: "sync-data", members: [], facts: [] } satisfies Body;
/** Has nothing, and so is given everything. */
const NOTHING: Body = { kind: "sync-offer", members: [], facts: [] };

/**
 * Anti-entropy: repairs what gossip lost. Two nodes compare a hash of all they know; if it differs, one offers what it
 * has by incarnation and version, and each sends what the other lacks. Seeds and failed members are dialled with the
 * same messages, so a partition that heals merges by itself.
 */
export class Exchange {
  readonly #core: Core;
  readonly #seeds: Seeds;
  readonly #failed: Redialler<NodeId>;
  readonly #introductions: Introductions;
  readonly #lag = new Lag();
  #regularAt: Instant;
  /** Until then a seed that was asked to introduce this node has time to answer, and no other is asked. */
  #asksAgainAt: Instant = -Infinity;
  #extraAt: Instant | undefined;
  /** The last hash, and what it was made of: with thousands of members it takes long, and is asked for often. */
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
    this.#seeds.hear(nodeId, address, now);
    this.compareSoon(now);
  }

  /** Something may have been missed: one more comparison, a little later. */
  compareSoon(now: Instant): void {
    const { config, rng } = this.#core;
    this.#extraAt ??= now + config.joinPushPullMs * (1 + rng.fraction() / 2);
  }

  /** A genuine message came from there. */
  answered(from: Address): void {
    this.#seeds.answered(from);
  }

  /** A member changed: the failed are dialled, and who is new or back may have met others that are not known here. */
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

  /** Asks a member that is not known yet who it is. */
  greet(stranger: KnownReceiver): void {
    const body: Body = { kind: "sync-data", members: [stranger.nodeId], facts: [] };
    this.#core.outbox.sendAll(stranger, body, [this.#selfNews()], MORE_DATA);
  }

  /** Enough of the hash of all that is known here to see, as a rule, whether another knows the same. */
  glimpse(): Uint8Array {
    return this.#hash().subarray(0, GLIMPSE_BYTES);
  }

  /** A member answered a ping with its glimpse. */
  onGlimpse(sender: NodeId, glimpse: Uint8Array): void {
    const isLagging = this.#lag.isWorthComparing(this.glimpse(), glimpse);
    if (this.#core.rules.mayCatchUp(isLagging)) this.#compareWith(sender);
  }

  /** If the other's hash differs, offers it everything; says whether it did. */
  onHash(sender: Receiver, hash: Uint8Array, answers: readonly Uint8Array[]): boolean {
    if (equalBytes(hash, this.#hash())) return false;
    this.#offer(sender, answers);
    return true;
  }

  /** Gives the other what it lacks and asks for what is lacking here. `answers` goes along. */
  onOffer(
    sender: KnownReceiver,
    offer: Body & { readonly kind: "sync-offer" },
    answers: readonly Uint8Array[],
    now: Instant,
  ): void {
    const { facts, outbox, self } = this.#core;
    const members = compareMembers(this.#digests(), offer.members);
    const compared = facts.compare(offer.facts);
    const want = members.want.filter((nodeId) => nodeId !== self.identity.nodeId);
    const news = [
      ...answers,
      ...this.#factNews(compared.give),
      ...members.give.flatMap((id) => this.#memberNews(id)),
    ];
    const rest = offer.isNewcomer ? INTRODUCTION : MORE_DATA;
    outbox.sendAll(sender, { ...rest, members: want, facts: compared.want }, news, rest);
    if (offer.isNewcomer) this.#introductions.add(sender.nodeId, now);
  }

  /** A node that is not admitted here, as far as this one knows, may hold the fact that admits it: ask for facts only. */
  onForeignOffer(sender: Receiver, offer: Body & { readonly kind: "sync-offer" }): void {
    const { want } = this.#core.facts.compare(offer.facts);
    if (want.length > 0)
      this.#core.outbox.sendAll(sender, { kind: "sync-data", members: [], facts: want }, [], MORE_DATA);
  }

  /** The same of one that has only said that it knows something else. */
  onForeignHash(sender: Receiver): void {
    this.#core.outbox.tell(sender, NOTHING, []);
  }

  /** The other gave what was lacking here; sends what it asked for, and says whether there was any. */
  onData(
    sender: Receiver,
    asked: Body & { readonly kind: "sync-data" },
    answers: readonly Uint8Array[],
  ): boolean {
    const news = [
      ...this.#factNews(asked.facts),
      ...asked.members.flatMap((nodeId) => this.#memberNews(nodeId)),
    ];
    if (news.length === 0) return false;
    this.#core.outbox.sendAll(sender, MORE_DATA, [...answers, ...news], MORE_DATA);
    return true;
  }

  #offer(to: Receiver, answers: readonly Uint8Array[]): void {
    this.#core.outbox.sendAll(to, this.#offerBody(), [...answers, this.#selfNews()], MORE_DATA);
  }

  #dialSeed({ address, tries }: Dial, now: Instant): void {
    const { outbox, table, config } = this.#core;
    if (tries >= OFFERS_TO_SEED) {
      const body: Body = { kind: "sync-hash", hash: this.#hash() };
      return outbox.tell({ address }, body, [this.#selfNews()]);
    }
    const facts = [...this.#core.facts.all.keys()];
    const factNews = this.#factNews(facts);
    const size = factNews.reduce((sum, news) => sum + news.length, 0);
    const news = size <= JOIN_FACTS_BYTES ? [...factNews, this.#selfNews()] : [this.#selfNews()];
    const isNewcomer = table.members().length === 0 && now >= this.#asksAgainAt;
    if (isNewcomer) this.#asksAgainAt = now + config.probeTimeoutMs;
    outbox.sendAll({ address }, { ...this.#offerBody(), ...(isNewcomer && { isNewcomer }) }, news, MORE_DATA);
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
    return { kind: "sync-offer", members: this.#digests(), facts: this.#core.facts.digests() };
  }

  #hash(): Uint8Array {
    const { self, table, facts } = this.#core;
    const parts = [self.statement, table.members(), facts.digests()];
    if (!this.#hashed || parts.some((part, at) => part !== this.#hashed?.parts[at]))
      this.#hashed = { parts, hash: syncHash(this.#digests(), facts.digests()) };
    return this.#hashed.hash;
  }

  #digests(): readonly MemberDigest[] {
    const { self, table } = this.#core;
    const others = table.members().map(({ nodeId }) => digestOf(table.standing(nodeId)!));
    return [digestOf({ statement: self.statement, accusation: undefined }), ...others];
  }

  #selfNews(): Uint8Array {
    return statementNews(this.#core, this.#core.self.statement);
  }

  #memberNews(nodeId: NodeId): readonly Uint8Array[] {
    if (nodeId === this.#core.self.identity.nodeId) return [this.#selfNews()];
    const standing = this.#core.table.standing(nodeId);
    if (!standing) return [];
    return [statementNews(this.#core, standing.statement), ...accusationsAgainst(this.#core, nodeId)];
  }

  #factNews(keys: readonly string[]): readonly Uint8Array[] {
    return keys.flatMap((key) => {
      const fact = this.#core.facts.all.get(key);
      return fact ? [encodeNews({ kind: "fact", key, bytes: fact.bytes })] : [];
    });
  }

  #intervalMs(): number {
    const { config, table, rng } = this.#core;
    return pushPullIntervalMs(config, table.liveCount) * (0.75 + rng.fraction() / 2);
  }
}
