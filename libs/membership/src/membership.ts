import { nodeName, type NodeId } from "@cluster-os/identity";
import { compareText, shuffled, type Instant } from "@cluster-os/std";
import { Awareness } from "./detector/awareness.ts";
import { Claims } from "./gossip/claims.ts";
import { MisconductTracker } from "./wire/misconduct.ts";
import { defaultMembershipConfig } from "./config.ts";
import { accusationsAgainst, receiverOf, type Core } from "./core.ts";
import { zeroCounters, type MembershipCounters } from "./counters.ts";
import { Detector } from "./detector/detector.ts";
import { Exchange } from "./sync/exchange.ts";
import { RecordStore, type RecordOutcome } from "./gossip/record-store.ts";
import { Gate, type Authenticated } from "./wire/gate.ts";
import { LoadMonitor } from "./detector/load-monitor.ts";
import type { Address, Member } from "./table/member.ts";
import { isOfIntroduction, type Body } from "./wire/message.ts";
import { decodeUpdate, encodeUpdate, type Update } from "./gossip/update.ts";
import { Outbox, type KnownReceiver } from "./wire/outbox.ts";
import type {
  Datagram,
  ClusterRecord,
  MembershipEffect,
  MembershipInput,
  MembershipOptions,
} from "./protocol.ts";
import type { Statement } from "./wire/records.ts";
import { SOUND_RULES } from "./rules.ts";
import { Sealing } from "./wire/sealing.ts";
import { Self } from "./table/self.ts";
import { MemberTable } from "./table/table.ts";

interface Source {
  readonly nodeId: NodeId;
  readonly from: Address;
}

/**
 * One node's membership protocol, without I/O. `step(input, now)` returns the effects in the order in which
 * to execute them. Call it with `wake` at `wakeAt`. Network input never makes it throw.
 */
export class Membership {
  readonly #core: Core;
  readonly #sealing: Sealing;
  readonly #gate: Gate;
  readonly #claims: Claims;
  readonly #detector: Detector;
  readonly #exchange: Exchange;
  /** The cached result of `members`, with its inputs. */
  #members:
    | { readonly others: readonly Member[]; readonly statement: Statement; readonly all: readonly Member[] }
    | undefined;
  #gossipAt: Instant;
  #firstSendAt: Instant;
  #hasStepped = false;
  /** True until the first state exchange message arrives. */
  #isNew = true;

  constructor(options: MembershipOptions) {
    const config = { ...defaultMembershipConfig, ...options.config };
    const rules = { ...SOUND_RULES, ...options.rules };
    const { identity, rng, now } = options;
    this.#sealing = new Sealing(options);
    const outbox = new Outbox(config, this.#sealing);
    const core: Core = {
      config,
      rng,
      self: new Self(identity, options.bootCounter, options.description, rules),
      table: new MemberTable(config),
      records: new RecordStore((key, bytes) => options.verifyFact(key, bytes)),
      outbox,
      conduct: new MisconductTracker((violation) => outbox.emit(violation)),
      awareness: new Awareness(config.awarenessLimit),
      load: new LoadMonitor(),
      counters: zeroCounters(),
      rules,
      isAdmitted: (nodeId) => options.isAdmitted(nodeId),
      trustsNewcomers: () => options.believesNewcomers?.() ?? true,
    };
    this.#core = core;
    this.#gate = new Gate(this.#sealing, core.counters, rules);
    this.#exchange = new Exchange(core, now);
    this.#claims = new Claims(core, this.#exchange);
    this.#detector = new Detector(core, (nodeId, at) => this.#claims.suspect(nodeId, at), now);
    this.#gossipAt = now;
    this.#firstSendAt = now;
  }

  step(input: MembershipInput, now: Instant): readonly MembershipEffect[] {
    this.#detectStall(now);
    this.#take(input, now);
    this.#claims.expireSuspicions(now);
    this.#detector.wake(now);
    this.#exchange.wake(now);
    this.#gossip(now);
    return this.#core.outbox.takeEffects();
  }

  /**
   * Checks a datagram's first bytes. If it cannot be a message of this cluster, counts it and returns true,
   * and the caller can skip `step`. This makes a flood of garbage cheap to drop.
   */
  refuses(bytes: Uint8Array): boolean {
    return this.#gate.screen(bytes);
  }

  /** The latest time at which to call `step` again. */
  get wakeAt(): Instant {
    const { table } = this.#core;
    return Math.min(table.wakeAt, this.#detector.wakeAt, this.#exchange.wakeAt, this.#nextRoundAt);
  }

  /** Returns all known members, including this node, sorted by node ID. */
  members(): readonly Member[] {
    const others = this.#core.table.members();
    const { statement } = this.#core.self;
    if (this.#members?.others !== others || this.#members.statement !== statement) {
      const all = [...others, this.#selfMember()];
      all.sort((left, right) => compareText(left.nodeId, right.nodeId));
      this.#members = { others, statement, all };
    }
    return this.#members.all;
  }

  facts(): ReadonlyMap<string, ClusterRecord> {
    return this.#core.records.all;
  }

  counters(): Readonly<MembershipCounters> {
    return { ...this.#core.counters };
  }

  #take(input: MembershipInput, now: Instant): void {
    switch (input.kind) {
      case "wake":
        return;
      case "datagram":
        return this.#receive(input, now);
      case "join":
        return this.#exchange.join(input, now);
      case "meet":
        return this.#exchange.meet(input.nodeId, input.address, now);
      case "describe":
        this.#core.self.describe(input.description);
        return this.#claims.spreadSelf();
      case "publish-fact":
        this.#learnRecord(input.key, input.bytes);
        return;
      case "send-message":
        return this.#sendMessage(input);
      case "ring-keys":
        this.#sealing.setRingKeys(input.ringKeys);
        return this.#forgetRevoked();
      case "leave":
        return this.#leave();
      default:
        input satisfies never;
    }
  }

  #receive(datagram: Datagram, now: Instant): void {
    const { from } = datagram;
    const passed = this.#gate.open(datagram.bytes);
    if ("why" in passed) {
      if (passed.why === "forged")
        this.#core.conduct.report({ nodeId: passed.sender, from, what: "forged" }, now);
      if (passed.why !== "unknownKey") return;
      const { sender, ringKeyId } = passed;
      return this.#core.outbox.emit({ kind: "unknown-ring-key", from, sender, ringKeyId });
    }
    const { sender, message } = passed;
    if (sender === this.#core.self.identity.nodeId) return this.#onOwnKey(passed, from);
    if (!this.#core.isAdmitted(sender) && !this.#core.trustsNewcomers()) {
      this.#core.counters.unadmitted += 1;
      return;
    }
    const reporter = { nodeId: sender, from };
    const updates = this.#readUpdates(message.updates, reporter, now);
    // Process records first, because one of them may admit the sender.
    const records = updates.filter((item) => item.kind === "cluster-record");
    const learned = records.filter(({ key, bytes: record }) => this.#onRecord(key, record, reporter, now));
    if (!this.#core.isAdmitted(sender)) return this.#reject(passed, from);
    this.#gate.accept(passed);
    this.#exchange.onResponse(from);
    if (message.body.kind === "sync-data" && learned.length > 0) this.#exchange.compareSoon(now);
    this.#handleMessage(passed, datagram, updates, now);
  }

  /**
   * Handles a message with this node's key. Either a seed address is this node, or another host has the same
   * key.
   */
  #onOwnKey(passed: Authenticated, from: Address): void {
    this.#exchange.onResponse(from);
    if (this.#sealing.isAhead(passed)) this.#core.counters.ownKeyElsewhere += 1;
  }

  #reject({ sender, message }: Authenticated, from: Address): void {
    this.#core.counters.unadmitted += 1;
    const receiver = { nodeId: sender, address: from };
    if (message.body.kind === "sync-offer") this.#exchange.onForeignOffer(receiver, message.body);
    if (message.body.kind === "sync-hash") this.#exchange.onForeignHash(receiver);
  }

  #handleMessage(
    { sender, message: { body } }: Authenticated,
    { from, byStream }: Datagram,
    updates: readonly Update[],
    now: Instant,
  ): void {
    const isExchange = body.kind === "sync-data";
    const isFirst = isExchange && this.#isNew;
    if (body.kind.startsWith("sync-")) this.#isNew = false;
    const reporter = { nodeId: sender, from, isExchange, isFirst, isIntroduction: isOfIntroduction(body) };
    const isKnown = this.#core.table.has(sender);
    if (isKnown) this.#claims.recordContact(sender, from, now);
    const claimCorrections = updates.flatMap((item) =>
      item.kind === "cluster-record" ? [] : this.#claims.apply(item, reporter, now),
    );
    if (!isKnown) this.#claims.recordContact(sender, from, now);
    const isByStream = byStream && body.kind === "ping";
    const receiver = { nodeId: sender, address: from, ...(isByStream && { byStream }) };
    const corrections = [...accusationsAgainst(this.#core, sender), ...claimCorrections];
    if (body.kind === "ack" && !byStream) this.#detector.time(sender, body.sequence, now);
    const hasResponded = this.#respond(receiver, body, corrections, now);
    // Send no queued updates along. They could be corrected in turn, and lagging members would keep
    // triggering each other.
    if (!hasResponded && corrections.length > 0)
      this.#core.outbox.sendWithoutGossip(receiver, { kind: "gossip" }, corrections);
    // A state exchange already identifies the sender. A greeting in response to one could loop forever.
    const isUnknown = !this.#core.table.has(sender) && !body.kind.startsWith("sync-");
    if (isUnknown) this.#exchange.requestStatement(receiver);
  }

  /** Handles the message body. Returns whether `corrections` were sent along with a response. */
  #respond(sender: KnownReceiver, body: Body, corrections: readonly Uint8Array[], now: Instant): boolean {
    switch (body.kind) {
      case "ping":
        this.#core.outbox.send(
          sender,
          { kind: "ack", sequence: body.sequence, hashPrefix: this.#exchange.hashPrefix() },
          corrections,
        );
        return true;
      case "ack":
        this.#detector.acknowledged(body.sequence);
        if (body.hashPrefix) this.#exchange.onHashPrefix(sender.nodeId, body.hashPrefix);
        return false;
      case "nack":
        this.#detector.nacked(body.sequence);
        return false;
      case "ping-request":
        this.#detector.relay(sender.nodeId, sender.address, body, now);
        return false;
      case "gossip":
        return false;
      case "sync-hash":
        return this.#exchange.onHash(sender, body.hash, corrections);
      case "sync-offer":
        this.#exchange.onOffer(sender, body, corrections, now);
        return true;
      case "sync-data":
        return this.#exchange.onData(sender, body, corrections);
      case "user":
        this.#core.outbox.emit({ kind: "message", from: sender.nodeId, topic: body.topic, body: body.body });
        return false;
      default:
        return body satisfies never;
    }
  }

  #readUpdates(encoded: readonly Uint8Array[], reporter: Source, now: Instant): readonly Update[] {
    const { conduct, counters } = this.#core;
    return encoded.flatMap((bytes) => {
      if (!conduct.acceptsUpdatesFrom(reporter.nodeId, now)) {
        counters.unread += 1;
        return [];
      }
      const update = decodeUpdate(bytes);
      if (update) return [update];
      counters.badNews += 1;
      conduct.report({ ...reporter, what: "news" }, now);
      return [];
    });
  }

  /** Processes a record from another node, and returns whether it was new. */
  #onRecord(key: string, bytes: Uint8Array, reporter: Source, now: Instant): boolean {
    const { conduct, counters, outbox } = this.#core;
    if (!conduct.acceptsUpdatesFrom(reporter.nodeId, now)) {
      counters.unread += 1;
      return false;
    }
    const outcome = this.#learnRecord(key, bytes);
    if (outcome === "rejected") conduct.report({ ...reporter, what: "fact" }, now);
    if (typeof outcome === "string") return false;
    outbox.emit({ kind: "fact-learned", key, bytes, version: outcome.version });
    return true;
  }

  #learnRecord(key: string, bytes: Uint8Array): RecordOutcome {
    const { records, outbox, counters } = this.#core;
    const outcome = records.learn(key, bytes);
    if (outcome === "rejected") counters.badFacts += 1;
    if (typeof outcome === "string") return outcome;
    outbox.spread(`record ${key}`, encodeUpdate({ kind: "cluster-record", key, bytes }));
    this.#forgetRevoked();
    return outcome;
  }

  /** Removes the nodes that the records no longer admit. */
  #forgetRevoked(): void {
    const { table, outbox } = this.#core;
    for (const nodeId of table.forget((known) => this.#core.isAdmitted(known))) {
      this.#gate.forget(nodeId);
      this.#exchange.forget(nodeId);
      this.#core.conduct.forget(nodeId);
    }
    outbox.setMemberCount(table.liveCount);
  }

  #sendMessage({ to, topic, body }: Extract<MembershipInput, { kind: "send-message" }>): void {
    const receiver = receiverOf(this.#core, to);
    if (receiver) this.#core.outbox.send(receiver, { kind: "user", topic, body });
    else this.#core.counters.undeliverable += 1;
  }

  #leave(): void {
    const { self } = this.#core;
    if (self.hasLeft) return;
    self.leave();
    this.#claims.announceSelf();
    this.#claims.spreadSelf();
  }

  /** Sends queued updates to a few members, and reminds this node's suspects until they refute or time out. */
  #gossip(now: Instant): void {
    const { table, outbox, config, rng, self } = this.#core;
    if (now < this.#nextRoundAt) return;
    const isRegular = now >= this.#gossipAt;
    outbox.startRound(isRegular ? "all" : "unsent");
    // Suspects were notified immediately. Remind them only in regular rounds, not for every new update.
    const accused = isRegular ? table.suspectsOf(self.identity.nodeId) : [];
    for (const { nodeId } of accused) this.#claims.notifyAccused(nodeId);
    const since = now - config.gossipToFailedMs;
    const recentlyFailed = table
      .members()
      .filter(({ nodeId, address }) => address !== "" && table.hasFailedSince(nodeId, since));
    const receivers = shuffled(rng, [...table.reachable(), ...recentlyFailed]).slice(0, config.gossipFanout);
    for (const { nodeId, address, status } of receivers) {
      if (status === "alive") outbox.gossip({ nodeId, address });
      else outbox.gossipUncounted({ nodeId, address }, accusationsAgainst(this.#core, nodeId));
    }
    const { pauseMs } = this.#core.load;
    this.#firstSendAt = now + config.newsIntervalMs + pauseMs;
    // Without receivers there is no need to check often.
    const again = receivers.length > 0 ? config.gossipIntervalMs : config.probeIntervalMs;
    if (isRegular) this.#gossipAt = now + again + pauseMs;
  }

  /** When the next gossip round is due. Infinity if there is nothing to send or no other member. */
  get #nextRoundAt(): Instant {
    const { outbox, table, self } = this.#core;
    if (table.members().length === 0) return Infinity;
    if (outbox.hasUnsentUpdates) return Math.min(this.#firstSendAt, this.#gossipAt);
    return outbox.hasUpdates || table.suspectsOf(self.identity.nodeId).length > 0 ? this.#gossipAt : Infinity;
  }

  /**
   * Detects a local stall. Nothing could be received during it, so it postpones the timers and lowers local
   * health.
   */
  #detectStall(now: Instant): void {
    const late = now - this.wakeAt;
    const isFirst = !this.#hasStepped;
    this.#hasStepped = true;
    if (isFirst || late < 0) return;
    this.#core.load.recordStep(late);
    if (late < this.#core.config.stallMs) return;
    this.#core.counters.stalls += 1;
    this.#core.awareness.apply(1);
    this.#core.table.postponeSuspicions(late);
    this.#detector.postpone(late);
  }

  #selfMember(): Member {
    const { self } = this.#core;
    const { nodeId } = self.identity;
    return {
      nodeId,
      name: nodeName(nodeId),
      status: self.statement.kind,
      incarnation: self.statement.incarnation,
      address: "",
      description: self.description,
    };
  }
}
