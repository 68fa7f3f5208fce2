import type { Identity, NodeId } from "@cluster-os/identity";
import type { Instant, Rng } from "@cluster-os/std";
import type { MisconductReport } from "./wire/misconduct.ts";
import type { MembershipConfig } from "./config.ts";
import type { Address, Member, MemberStatus, NodeDescription } from "./table/member.ts";
import type { MembershipRules } from "./rules.ts";

/**
 * A gossip encryption key that all members share. Messages carry its `id`, so keys can be rotated without a
 * gap.
 */
export interface RingKey {
  /** 0 to 2^32 - 1. */
  readonly id: number;
  /** 32 bytes. */
  readonly key: Uint8Array;
}

/** A signed cluster record that every member stores, such as an admission. It is stored and forwarded unchanged. */
export interface ClusterRecord {
  /** For the same key, the higher version wins. */
  readonly version: number;
  readonly bytes: Uint8Array;
}

export interface MembershipOptions {
  readonly identity: Identity;
  readonly rng: Rng;
  readonly config?: Partial<MembershipConfig>;
  /** Messages of another cluster do not decrypt, even with the same gossip key. */
  readonly clusterId: string;
  /** At least one key. The last one encrypts, and any of them decrypts. */
  readonly ringKeys: readonly RingKey[];
  /**
   * How often this node has started, from 1 to 2^32 - 1. It must be stored on disk before the first message.
   * Nonces and incarnations are derived from it, so a counter that goes back would reuse them.
   */
  readonly bootCounter: number;
  readonly description: NodeDescription;
  /** Whether this node's cluster records admit a node. Called for every message and every claim. */
  isAdmitted(nodeId: NodeId): boolean;
  /**
   * Whether to accept cluster records from a sender that is not admitted, because one of them may admit it. Default:
   * true.
   */
  believesNewcomers?(): boolean;
  /**
   * Returns the version of a valid cluster record, or undefined for an invalid one. It must not throw on bad input. It
   * is called before the claims of the same message are processed, so an implementation that applies
   * admissions here lets a node join with its own admission record.
   */
  verifyFact(key: string, bytes: Uint8Array): { readonly version: number } | undefined;
  /** Only tests override these, to verify that a broken rule is detected. */
  readonly rules?: Partial<MembershipRules>;
  readonly now: Instant;
}

/** Exchanges state with the members at these addresses. Each is dialed until it responds, without a time limit. */
export interface JoinInput {
  readonly kind: "join";
  readonly seeds: readonly Address[];
  /** Last known addresses of members. An address is not dialed while its member is alive elsewhere. */
  readonly peers?: readonly (readonly [NodeId, Address])[];
}

export interface Datagram {
  readonly kind: "datagram";
  readonly from: Address;
  readonly bytes: Uint8Array;
  /** The message arrived over TCP. */
  readonly byStream?: true | undefined;
}

export type MembershipInput =
  /** The time is `wakeAt` or later. */
  | { readonly kind: "wake" }
  /**
   * A message on the gossip port whose first byte is {@link MEMBERSHIP_KIND}. Responses go to `from`. A ping
   * that arrives over TCP is acknowledged over TCP.
   */
  | Datagram
  | JoinInput
  /**
   * A possible member was discovered there. It is dialed until it responds, or five times if other members
   * are reachable.
   */
  | { readonly kind: "meet"; readonly nodeId: NodeId; readonly address: Address }
  /** Changes and announces this node's description. */
  | { readonly kind: "describe"; readonly description: NodeDescription }
  | { readonly kind: "publish-fact"; readonly key: string; readonly bytes: Uint8Array }
  /** Sends one encrypted message to one member, without retries or acknowledgement. */
  | { readonly kind: "send-message"; readonly to: NodeId; readonly topic: string; readonly body: Uint8Array }
  | { readonly kind: "ring-keys"; readonly ringKeys: readonly RingKey[] }
  /**
   * Announces that this node leaves, permanently or until its next start. Keep calling `step` for a second
   * afterwards.
   */
  | { readonly kind: "leave" };

export type MembershipEffect =
  /** `byStream` forces TCP even for a small message, because datagrams to that address may be lost. */
  | { readonly kind: "send"; readonly to: Address; readonly bytes: Uint8Array; readonly byStream?: true }
  /**
   * A member is new (`previous` is undefined), or its status, address or description changed. `previous` is
   * its status before the change. Not emitted for this node, or for a node that disappears because it is no
   * longer admitted.
   */
  | { readonly kind: "member-changed"; readonly member: Member; readonly previous?: MemberStatus }
  | {
      readonly kind: "fact-learned";
      readonly key: string;
      readonly bytes: Uint8Array;
      readonly version: number;
    }
  /** A message names a gossip key that this node lacks. None of these fields is authenticated. */
  | {
      readonly kind: "unknown-ring-key";
      readonly from: Address;
      readonly sender: NodeId;
      readonly ringKeyId: number;
    }
  /** A member sent something that a correct member never sends. Emitted once per member and kind. */
  | MisconductReport
  | { readonly kind: "message"; readonly from: NodeId; readonly topic: string; readonly body: Uint8Array };
