import { nodeName, type NodeId } from "@cluster-os/identity";
import { compareText, type Instant } from "@cluster-os/std";
import { compareAddresses } from "../address.ts";
import type { MembershipConfig } from "../config.ts";
import type { Address, Member, MemberStatus, NodeDescription } from "./member.ts";
import { mergeAccusation, mergeStatement, statusOf, type MemberState } from "./merge.ts";
import type { Accusation } from "../gossip/update.ts";
import type { Statement } from "../wire/records.ts";
import { bootCounterOf } from "./self.ts";
import { Suspicion, suspicionTimes } from "../detector/suspicion.ts";

/** The stored data about another node. */
interface Entry {
  readonly nodeId: NodeId;
  readonly name: string;
  memberState: MemberState;
  /** Its last description, which is retained after it leaves. */
  description: NodeDescription | undefined;
  address: Address;
  /** When the node last sent a message from this address. Undefined if another node reported the address. */
  contactAt: Instant | undefined;
  failedAt: Instant | undefined;
}

/** A change to a member. `previous` is undefined for a new member. */
export interface Change {
  readonly previous: MemberStatus | undefined;
}

/** A preferred address that is unused for this many milliseconds is replaced by a worse one that is active. */
const ADDRESS_KEEP_MS = 60_000;

/** The state of all other known nodes. It changes only by the rules in merge.ts. */
export class MemberTable {
  readonly #config: MembershipConfig;
  readonly #entries = new Map<NodeId, Entry>();
  // A separate index, because it is small and read after every step.
  readonly #suspected = new Map<NodeId, { readonly entry: Entry; readonly suspicion: Suspicion }>();
  // Cached until the entries change, because they are read after every step.
  #members: readonly Member[] | undefined;
  #reachable: readonly Member[] | undefined;
  #liveCount: number | undefined;

  constructor(config: MembershipConfig) {
    this.#config = config;
  }

  has(nodeId: NodeId): boolean {
    return this.#entries.has(nodeId);
  }

  get(nodeId: NodeId): Member | undefined {
    const entry = this.#entries.get(nodeId);
    return entry && memberOf(entry);
  }

  memberState(nodeId: NodeId): MemberState | undefined {
    return this.#entries.get(nodeId)?.memberState;
  }

  /** Sorted by node ID. */
  members(): readonly Member[] {
    this.#members ??= [...this.#entries.values()]
      .map(memberOf)
      .sort((left, right) => compareText(left.nodeId, right.nodeId));
    return this.#members;
  }

  /** Returns the alive and suspect members that have an address, in no particular order. */
  reachable(): readonly Member[] {
    this.#reachable ??= this.members().filter(({ status, address }) => isLive(status) && address !== "");
    return this.#reachable;
  }

  /** The number of live nodes, including this one. */
  get liveCount(): number {
    // Avoids `members`, which sorts. This is read after each update, and one message can carry hundreds.
    this.#liveCount ??=
      1 + [...this.#entries.values()].filter(({ memberState }) => isLive(statusOf(memberState))).length;
    return this.#liveCount;
  }

  /** Merges a node's statement. `address` is the reporter's address for the node, if it is usable from here. */
  learn(statement: Statement, address: Address | undefined): Change | undefined {
    const current = this.#entries.get(statement.nodeId);
    const merged = mergeStatement(current?.memberState, statement);
    if (!merged)
      return current?.address === "" && address !== undefined ? this.#give(current, address) : undefined;
    const previous = current && statusOf(current.memberState);
    const entry = current ?? newEntry(merged);
    if (address !== undefined && prefersReportedAddress(entry, statement, previous)) {
      entry.address = address;
      entry.contactAt = undefined;
    }
    entry.memberState = merged;
    entry.description = statement.description ?? entry.description;
    if (merged.accusation !== "suspect") this.#suspected.delete(statement.nodeId);
    if (statusOf(merged) !== "failed") entry.failedAt = undefined;
    this.#entries.set(statement.nodeId, entry);
    this.#forgetDerived();
    return { previous };
  }

  /** Records the source address of a message that came directly from the node. */
  recordContact(nodeId: NodeId, from: Address, now: Instant): Change | undefined {
    const entry = this.#entries.get(nodeId);
    if (!entry) return undefined;
    if (entry.address === from) {
      entry.contactAt = now;
      return undefined;
    }
    const keepsAddress =
      entry.contactAt !== undefined &&
      statusOf(entry.memberState) === "alive" &&
      now - entry.contactAt < ADDRESS_KEEP_MS &&
      compareAddresses(entry.address, from) < 0;
    if (keepsAddress) return undefined;
    entry.contactAt = now;
    return this.#give(entry, from);
  }

  /**
   * Applies an accusation. Another node's "failed" counts only as a suspicion until the local suspicion
   * expires, so the accused always gets that long to refute. Returns "confirmed" if one more node accuses an
   * existing suspect.
   */
  accuse(accusation: Accusation, now: Instant): Change | "confirmed" | undefined {
    const entry = this.#entries.get(accusation.nodeId);
    if (!entry) return undefined;
    const kind = this.#isOver(entry, now) ? accusation.kind : "suspect";
    const merged = mergeAccusation(entry.memberState, { ...accusation, kind });
    if (!merged) return this.#isConfirmed(entry, accusation) ? "confirmed" : undefined;
    const previous = statusOf(entry.memberState);
    if (kind === "suspect") {
      const times = suspicionTimes(this.#config, this.liveCount);
      this.#suspected.set(entry.nodeId, { entry, suspicion: new Suspicion(times, accusation.accuser, now) });
    } else this.#suspected.delete(entry.nodeId);
    entry.failedAt = kind === "suspect" ? undefined : now;
    entry.memberState = merged;
    this.#forgetDerived();
    return { previous };
  }

  /** Returns the members whose suspicion expired without a refutation. */
  expiredSuspects(now: Instant): readonly MemberState[] {
    if (this.#suspected.size === 0) return [];
    return [...this.#suspected.values()]
      .filter(({ suspicion }) => now >= suspicion.endsAt)
      .map(({ entry }) => entry.memberState);
  }

  /** Returns the suspects that are due for a notification, and schedules their next one. */
  dueForNotification(now: Instant): readonly NodeId[] {
    if (this.#suspected.size === 0) return [];
    const due = [...this.#suspected.values()].filter(({ suspicion }) => now >= suspicion.notifyAt);
    for (const { suspicion } of due) suspicion.markNotified();
    return due.map(({ entry }) => entry.nodeId);
  }

  /** Returns the members that `accuser` suspects. */
  suspectsOf(accuser: NodeId): readonly Member[] {
    if (this.#suspected.size === 0) return [];
    return [...this.#suspected.values()]
      .filter(({ suspicion }) => suspicion.hasAccuser(accuser))
      .map(({ entry }) => memberOf(entry));
  }

  /** Whether the node failed after `since`. */
  hasFailedSince(nodeId: NodeId, since: Instant): boolean {
    return (this.#entries.get(nodeId)?.failedAt ?? -Infinity) > since;
  }

  /** Removes and returns the nodes that are no longer members. */
  forget(isMember: (nodeId: NodeId) => boolean): readonly NodeId[] {
    const gone = [...this.#entries.keys()].filter((nodeId) => !isMember(nodeId));
    for (const nodeId of gone) {
      this.#entries.delete(nodeId);
      this.#suspected.delete(nodeId);
    }
    if (gone.length > 0) this.#forgetDerived();
    return gone;
  }

  postponeSuspicions(ms: number): void {
    for (const { suspicion } of this.#suspected.values()) suspicion.postpone(ms);
  }

  get wakeAt(): Instant {
    if (this.#suspected.size === 0) return Infinity;
    const times = [...this.#suspected.values()].map(({ suspicion }) =>
      Math.min(suspicion.endsAt, suspicion.notifyAt),
    );
    return Math.min(...times);
  }

  #isOver({ nodeId }: Entry, now: Instant): boolean {
    const suspected = this.#suspected.get(nodeId);
    return suspected !== undefined && now >= suspected.suspicion.endsAt;
  }

  #isConfirmed(entry: Entry, { incarnation, accuser }: Accusation): boolean {
    const isSame = incarnation === entry.memberState.statement.incarnation;
    return isSame && this.#suspected.get(entry.nodeId)?.suspicion.confirm(accuser) === true;
  }

  #forgetDerived(): void {
    this.#members = undefined;
    this.#reachable = undefined;
    this.#liveCount = undefined;
  }

  #give(entry: Entry, address: Address): Change {
    entry.address = address;
    this.#forgetDerived();
    return { previous: statusOf(entry.memberState) };
  }
}

function isLive(status: MemberStatus): boolean {
  return status === "alive" || status === "suspect";
}

function newEntry(memberState: MemberState): Entry {
  const { nodeId, description } = memberState.statement;
  return {
    nodeId,
    name: nodeName(nodeId),
    memberState,
    description,
    address: "",
    contactAt: undefined,
    failedAt: undefined,
  };
}

/**
 * A reported address is used only if none is confirmed, if the node returns, or if it restarted and may have
 * moved. Otherwise the source address of its own messages is kept.
 */
function prefersReportedAddress(
  entry: Entry,
  received: Statement,
  previous: MemberStatus | undefined,
): boolean {
  if (entry.address === "" || entry.contactAt === undefined) return true;
  if (previous === "failed" || previous === "left") return true;
  return bootCounterOf(received.incarnation) > bootCounterOf(entry.memberState.statement.incarnation);
}

function memberOf(entry: Entry): Member {
  return {
    nodeId: entry.nodeId,
    name: entry.name,
    status: statusOf(entry.memberState),
    incarnation: entry.memberState.statement.incarnation,
    address: entry.address,
    description: entry.description,
  };
}
