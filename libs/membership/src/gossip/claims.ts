import { RecordError, type NodeId } from "@cluster-os/identity";
import { equalBytes, shuffled, type Instant } from "@cluster-os/std";
import { resolveReportedAddress } from "../address.ts";
import { accusationsAgainst, receiverOf, sendTo, statementUpdate, type Core } from "../core.ts";
import type { Exchange } from "../sync/exchange.ts";
import { DIRECT_FANOUT } from "./introductions.ts";
import type { Address } from "../table/member.ts";
import { encodeUpdate, type Accusation, type Update } from "./update.ts";
import { StatementReader, type Statement } from "../wire/records.ts";
import type { Change } from "../table/table.ts";

/** The node that reported a claim, and the context of its message. */
export interface Reporter {
  readonly nodeId: NodeId;
  readonly from: Address;
  /** The claim is part of a full state exchange, so it may be old. */
  readonly isExchange: boolean;
  /** This node has just joined. The other members already know what it learns now, so it does not forward it. */
  readonly isFirst: boolean;
  /** One node announces the new members in this message to all others. */
  readonly isIntroduction: boolean;
}

export type Claim = Exclude<Update, { kind: "cluster-record" }>;
type StatementClaim = Extract<Update, { readonly record: Uint8Array }>;

const reader = new StatementReader();

/**
 * A new member that announces itself usually contacts the others too. Its statement is forwarded only this
 * often, for members that it did not know.
 */
const REPEATS_OF_CALLERS = 2;

/**
 * Without this limit, two hosts with the same key (a cloned disk) would supersede each other in every gossip
 * round.
 */
const OVERTAKE_EVERY_MS = 10_000;

/**
 * Processes claims about nodes: stores and forwards new ones, and corrects wrong ones. The returned updates
 * are corrections for the reporter.
 */
export class Claims {
  readonly #core: Core;
  readonly #exchange: Exchange;
  #overtakesAt: Instant = -Infinity;

  constructor(core: Core, exchange: Exchange) {
    this.#core = core;
    this.#exchange = exchange;
  }

  apply(claim: Claim, reporter: Reporter, now: Instant): readonly Uint8Array[] {
    switch (claim.kind) {
      case "alive":
      case "left": {
        const statement = this.#open(claim, reporter, now);
        return statement
          ? this.#onStatement(statement, this.#addressIn(claim, statement, reporter), reporter, now)
          : [];
      }
      case "suspect":
      case "failed":
        return this.accuse(claim, now);
      default:
        return claim satisfies never;
    }
  }

  accuse(accusation: Accusation, now: Instant): readonly Uint8Array[] {
    const { table, outbox, self } = this.#core;
    const { nodeId, accuser } = accusation;
    if (nodeId === self.identity.nodeId) return this.#refute(accusation.incarnation);
    if (!this.#isKnown(accuser) || !this.#isKnown(nodeId)) return [];
    const outcome = table.accuse(accusation, now);
    if (outcome === undefined) return this.#correction(accusation);
    const kind = table.memberState(nodeId)?.accusation ?? accusation.kind;
    if (this.#core.rules.isPassedOn(kind))
      outbox.spread(`member ${nodeId}`, encodeUpdate({ ...accusation, kind }));
    if (outcome !== "confirmed") this.#changed(nodeId, outcome, now);
    return [];
  }

  /** Suspects a member after this node's own probe failed, and notifies that member first. */
  suspect(nodeId: NodeId, now: Instant): void {
    const memberState = this.#core.table.memberState(nodeId);
    if (memberState?.statement.kind !== "alive") return;
    const { incarnation } = memberState.statement;
    this.accuse({ kind: "suspect", nodeId, incarnation, accuser: this.#core.self.identity.nodeId }, now);
    this.notifyAccused(nodeId);
  }

  notifyAccused(nodeId: NodeId): void {
    const receiver = receiverOf(this.#core, nodeId);
    if (receiver) sendTo(this.#core, receiver, { kind: "gossip" });
  }

  /** Notifies the suspects that are due for a reminder, and declares those failed whose suspicion has expired. */
  expireSuspicions(now: Instant): void {
    for (const nodeId of this.#core.table.dueForNotification(now)) this.notifyAccused(nodeId);
    const accuser = this.#core.self.identity.nodeId;
    for (const { statement } of this.#core.table.expiredSuspects(now)) {
      const { nodeId, incarnation } = statement;
      this.accuse({ kind: "failed", nodeId, incarnation, accuser }, now);
    }
  }

  /** Records that a message arrived directly from the node. */
  recordContact(nodeId: NodeId, from: Address, now: Instant): void {
    const change = this.#core.table.recordContact(nodeId, from, now);
    if (change) this.#changed(nodeId, change, now);
  }

  /** Queues this node's current statement for gossip. */
  spreadSelf(): void {
    this.#core.outbox.spread(`member ${this.#core.self.identity.nodeId}`, this.selfUpdate());
  }

  /** Sends this node's statement directly to other members. */
  announceSelf(): void {
    const { rng, table, outbox } = this.#core;
    for (const { nodeId, address } of shuffled(rng, table.reachable()).slice(0, DIRECT_FANOUT))
      outbox.send({ nodeId, address }, { kind: "gossip" }, [this.selfUpdate()]);
  }

  selfUpdate(): Uint8Array {
    return statementUpdate(this.#core, this.#core.self.statement);
  }

  #open({ kind, record }: StatementClaim, reporter: Reporter, now: Instant): Statement | undefined {
    const { conduct, counters } = this.#core;
    if (!conduct.acceptsUpdatesFrom(reporter.nodeId, now)) {
      counters.unread += 1;
      return undefined;
    }
    try {
      return reader.open(kind, record);
    } catch (error) {
      if (!(error instanceof RecordError)) throw error;
      counters.badNews += 1;
      conduct.report({ nodeId: reporter.nodeId, from: reporter.from, what: "news" }, now);
      return undefined;
    }
  }

  /** A node reports no address for itself. The message's source address is used. */
  #addressIn(claim: Claim, statement: Statement, reporter: Reporter): Address | undefined {
    if (claim.kind !== "alive") return undefined;
    return statement.nodeId === reporter.nodeId
      ? reporter.from
      : resolveReportedAddress(claim.address, reporter.from);
  }

  #onStatement(
    statement: Statement,
    address: Address | undefined,
    reporter: Reporter,
    now: Instant,
  ): readonly Uint8Array[] {
    const { table, self } = this.#core;
    const { nodeId } = statement;
    if (nodeId === self.identity.nodeId) return this.#onOwnStatement(statement, now);
    if (!this.#core.isAdmitted(nodeId)) {
      // Its admission record may still be in transit. A state exchange would already have included it.
      if (!reporter.isExchange) this.#exchange.compareSoon(now);
      return [];
    }
    const change = table.learn(statement, address);
    if (!change) return [];
    const current = table.memberState(nodeId)!.statement;
    if (current.bytes === statement.bytes && !reporter.isFirst) this.#forward(statement, change, reporter);
    this.#changed(nodeId, change, now);
    return [];
  }

  /**
   * Limits forwarding for new members. After a power cut dozens join at once, and full gossip would slow them
   * down.
   */
  #forward(statement: Statement, { previous }: Change, reporter: Reporter): void {
    const { table, outbox } = this.#core;
    const isNewAmongFew = previous === undefined && table.liveCount <= DIRECT_FANOUT;
    if (isNewAmongFew && reporter.isIntroduction) return;
    const isCaller = isNewAmongFew && reporter.nodeId === statement.nodeId;
    const update = statementUpdate(this.#core, statement);
    outbox.spread(`member ${statement.nodeId}`, update, isCaller ? REPEATS_OF_CALLERS : Infinity);
  }

  /**
   * Handles a statement about this node. If it is not older and differs, another host created it with this
   * node's key.
   */
  #onOwnStatement(received: Statement, now: Instant): readonly Uint8Array[] {
    const { self, counters } = this.#core;
    if (equalBytes(received.bytes, self.statement.bytes)) return [];
    if (received.incarnation >= self.statement.incarnation && !self.hasLeft) {
      counters.ownKeyElsewhere += 1;
      if (now < this.#overtakesAt) return [];
      this.#overtakesAt = now + OVERTAKE_EVERY_MS;
      self.overtake(received.incarnation);
      this.spreadSelf();
    }
    return [this.selfUpdate()];
  }

  /**
   * Refutes an accusation of the current incarnation. A future incarnation is ignored, and an older one was
   * already refuted.
   */
  #refute(incarnation: number): readonly Uint8Array[] {
    const { self, counters, awareness } = this.#core;
    if (incarnation > self.statement.incarnation) return [];
    if (incarnation === self.statement.incarnation && !self.hasLeft) {
      counters.refutations += 1;
      awareness.apply(1);
      self.overtake(incarnation);
      this.spreadSelf();
    }
    return [this.selfUpdate()];
  }

  /**
   * Corrects an outdated accusation. The reporter has missed the refutation, and therefore any later
   * accusation too.
   */
  #correction({ nodeId, incarnation }: Accusation): readonly Uint8Array[] {
    const memberState = this.#core.table.memberState(nodeId);
    if (!memberState || incarnation >= memberState.statement.incarnation) return [];
    return [statementUpdate(this.#core, memberState.statement), ...accusationsAgainst(this.#core, nodeId)];
  }

  #isKnown(nodeId: NodeId): boolean {
    return nodeId === this.#core.self.identity.nodeId || this.#core.isAdmitted(nodeId);
  }

  #changed(nodeId: NodeId, change: Change, now: Instant): void {
    const { table, outbox } = this.#core;
    const member = table.get(nodeId)!;
    outbox.setMemberCount(table.liveCount);
    const { previous } = change;
    outbox.emit({ kind: "member-changed", member, ...(previous !== undefined && { previous }) });
    this.#exchange.changed(nodeId, change, now);
  }
}
