import type { NodeId } from "@cluster-os/identity";
import type { Rng } from "@cluster-os/std";
import { withoutZone } from "./address.ts";
import type { Awareness } from "./detector/awareness.ts";
import type { MisconductTracker } from "./wire/misconduct.ts";
import type { MembershipConfig } from "./config.ts";
import type { MembershipCounters } from "./counters.ts";
import type { RecordStore } from "./gossip/record-store.ts";
import type { LoadMonitor } from "./detector/load-monitor.ts";
import type { Address } from "./table/member.ts";
import type { Body } from "./wire/message.ts";
import { encodeUpdate } from "./gossip/update.ts";
import type { KnownReceiver, Outbox } from "./wire/outbox.ts";
import type { Statement } from "./wire/records.ts";
import type { MembershipRules } from "./rules.ts";
import type { Self } from "./table/self.ts";
import type { MemberTable } from "./table/table.ts";

/** The state that the components of one node's protocol share. */
export interface Core {
  readonly config: MembershipConfig;
  readonly rng: Rng;
  readonly self: Self;
  readonly table: MemberTable;
  readonly records: RecordStore;
  readonly outbox: Outbox;
  readonly awareness: Awareness;
  readonly load: LoadMonitor;
  readonly conduct: MisconductTracker;
  readonly counters: MembershipCounters;
  readonly rules: MembershipRules;
  isAdmitted(nodeId: NodeId): boolean;
  trustsNewcomers(): boolean;
}

/** Encodes a statement as a gossip update, with the address at which this node reaches its author. */
export function statementUpdate(core: Core, statement: Statement): Uint8Array {
  const { kind, nodeId, bytes: record } = statement;
  const address = withoutZone(core.table.get(nodeId)?.address ?? "");
  const known = encoded.get(statement);
  if (known?.address === address) return known.update;
  const update = encodeUpdate(kind === "left" ? { kind, record } : { kind, record, address });
  encoded.set(statement, { address, update });
  return update;
}

/** Cached, because every joining node is sent all statements. */
const encoded = new WeakMap<Statement, { readonly address: Address; readonly update: Uint8Array }>();

/** Encodes this node's accusation of another node, if any. Only the accused can refute it. */
export function accusationsAgainst(core: Core, nodeId: NodeId): readonly Uint8Array[] {
  const memberState = core.table.memberState(nodeId);
  if (memberState?.accusation === undefined) return [];
  const { incarnation } = memberState.statement;
  const accuser = core.self.identity.nodeId;
  return [encodeUpdate({ kind: memberState.accusation, nodeId, incarnation, accuser })];
}

/**
 * Sends a message to one node. An accused node gets the accusation first (Lifeguard's buddy system, section
 * IV-C), and no queued updates, because it may be down.
 */
export function sendTo(core: Core, to: KnownReceiver, body: Body, updates: readonly Uint8Array[] = []): void {
  const accusations = accusationsAgainst(core, to.nodeId);
  if (accusations.length > 0) core.outbox.sendWithoutGossip(to, body, [...accusations, ...updates]);
  else core.outbox.send(to, body, updates);
}

/** Returns a member as a receiver, or undefined if it has no address. `address` overrides the stored one. */
export function receiverOf(core: Core, nodeId: NodeId, address?: Address): KnownReceiver | undefined {
  const current = address ?? core.table.get(nodeId)?.address ?? "";
  return current === "" ? undefined : { nodeId, address: current };
}
