import { encodeCbor, publicKeyOf, type NodeId } from "@cluster-os/identity";
import { z } from "zod";
import type { Address } from "../table/member.ts";
import { decodeOrUndefined, RecordKey, WireNodeId } from "../gossip/update.ts";
import { Incarnation } from "./records.ts";

/** The purpose of a message. Updates can accompany any kind. */
export type Body =
  | { readonly kind: "ping"; readonly sequence: number }
  /** `hashPrefix` is the start of the sender's state hash. Relayed acks have none. */
  | { readonly kind: "ack"; readonly sequence: number; readonly hashPrefix?: Uint8Array }
  /** Requests an indirect probe of `target`. `address` is the sender's address for it, without a zone. */
  | {
      readonly kind: "ping-request";
      readonly sequence: number;
      readonly target: NodeId;
      readonly address: Address;
    }
  /** The relay has no ack yet. This shows the requester that its own link works (Lifeguard section IV-A). */
  | { readonly kind: "nack"; readonly sequence: number }
  /** Carries only updates. */
  | { readonly kind: "gossip" }
  /** A hash of the sender's state. The receiver does not respond if its own is equal. */
  | { readonly kind: "sync-hash"; readonly hash: Uint8Array }
  /** The incarnations and versions that the sender has. */
  | {
      readonly kind: "sync-offer";
      readonly members: readonly MemberDigest[];
      readonly records: readonly RecordDigest[];
      /** The sender knows no members yet, and requests an introduction to them. */
      readonly isNewcomer?: true;
    }
  /** The updates are what the receiver lacked. The lists name what the sender lacks. */
  | {
      readonly kind: "sync-data";
      readonly members: readonly NodeId[];
      readonly records: readonly string[];
      /**
       * The receiver need not forward these members: the sender announces them, or the others already know
       * them.
       */
      readonly isIntroduction?: true;
    }
  | { readonly kind: "user"; readonly topic: string; readonly body: Uint8Array };

export interface Message {
  readonly body: Body;
  /** Each {@link Update} is encoded separately, so that a malformed one does not affect the others. */
  readonly updates: readonly Uint8Array[];
}

export interface MemberDigest {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  /** Suspicions are temporary and are not compared. */
  readonly status: "alive" | "failed" | "left";
}

export interface RecordDigest {
  readonly key: string;
  readonly version: number;
  /** The first bytes of the SHA-256 of the record's bytes. */
  readonly hash: Uint8Array;
}

const CODES = {
  ping: 0,
  ack: 1,
  "ping-request": 2,
  nack: 3,
  gossip: 4,
  "sync-hash": 5,
  "sync-offer": 6,
  "sync-data": 7,
  user: 8,
} as const satisfies Record<Body["kind"], number>;

const STATUSES = ["alive", "failed", "left"] as const satisfies readonly MemberDigest["status"][];

const Bytes = z.instanceof(Uint8Array);
const Sequence = z.int().min(0);
/** An optional last field of a body, which is either true or absent. */
const Flag = z.literal(true).optional();
const WireMemberDigest = z
  .tuple([WireNodeId, Incarnation, z.literal([0, 1, 2])])
  .transform(([nodeId, incarnation, status]): MemberDigest => ({
    nodeId,
    incarnation,
    status: STATUSES[status],
  }));
const WireRecordDigest = z
  .tuple([RecordKey, z.int().min(0), Bytes])
  .transform(([key, version, hash]): RecordDigest => ({ key, version, hash }));

const WireBody = z.union([
  z.tuple([z.literal([CODES.ping, CODES.nack]), Sequence]),
  z.tuple([z.literal(CODES.ack), Sequence, Bytes.optional()]),
  z.tuple([z.literal(CODES["ping-request"]), Sequence, WireNodeId, z.string().max(100)]),
  z.tuple([z.literal(CODES.gossip)]),
  z.tuple([z.literal(CODES["sync-hash"]), Bytes]),
  z.tuple([z.literal(CODES["sync-offer"]), z.array(WireMemberDigest), z.array(WireRecordDigest), Flag]),
  z.tuple([z.literal(CODES["sync-data"]), z.array(WireNodeId), z.array(RecordKey), Flag]),
  z.tuple([z.literal(CODES.user), z.string().max(200), Bytes]),
]);
const WireMessage = z.tuple([WireBody, z.array(Bytes)]);

/**
 * Whether one node announces this message's members to all others: the receiver of a newcomer's offer, or the
 * sender.
 */
export function isOfIntroduction(body: Body): boolean {
  if (body.kind === "sync-offer") return body.isNewcomer === true;
  return body.kind === "sync-data" && body.isIntroduction === true;
}

/** Encodes a message as CBOR: [[code, fields...], [updates...]]. */
export function encodeMessage({ body, updates }: Message): Uint8Array {
  return encodeCbor([[CODES[body.kind], ...parts(body)], updates]);
}

/** Decodes a message, or returns undefined if it is malformed. */
export function decodeMessage(bytes: Uint8Array): Message | undefined {
  const parsed = WireMessage.safeParse(decodeOrUndefined(bytes));
  return parsed.success ? { body: bodyOf(parsed.data[0]), updates: parsed.data[1] } : undefined;
}

function parts(body: Body): readonly unknown[] {
  switch (body.kind) {
    case "ping":
    case "nack":
      return [body.sequence];
    case "ack":
      return [body.sequence, ...(body.hashPrefix ? [body.hashPrefix] : [])];
    case "ping-request":
      return [body.sequence, publicKeyOf(body.target), body.address];
    case "gossip":
      return [];
    case "sync-hash":
      return [body.hash];
    case "sync-offer":
      return [
        body.members.map((m) => [publicKeyOf(m.nodeId), m.incarnation, STATUSES.indexOf(m.status)]),
        body.records.map((record) => [record.key, record.version, record.hash]),
        ...(body.isNewcomer ? [true] : []),
      ];
    case "sync-data":
      return [body.members.map(publicKeyOf), body.records, ...(body.isIntroduction ? [true] : [])];
    case "user":
      return [body.topic, body.body];
    default:
      return body satisfies never;
  }
}

function bodyOf(wire: z.output<typeof WireBody>): Body {
  switch (wire[0]) {
    case CODES.ping:
      return { kind: "ping", sequence: wire[1] };
    case CODES.ack:
      return { kind: "ack", sequence: wire[1], ...(wire[2] && { hashPrefix: wire[2] }) };
    case CODES.nack:
      return { kind: "nack", sequence: wire[1] };
    case CODES["ping-request"]:
      return { kind: "ping-request", sequence: wire[1], target: wire[2], address: wire[3] };
    case CODES.gossip:
      return { kind: "gossip" };
    case CODES["sync-hash"]:
      return { kind: "sync-hash", hash: wire[1] };
    case CODES["sync-offer"]:
      return { kind: "sync-offer", members: wire[1], records: wire[2], ...(wire[3] && { isNewcomer: true }) };
    case CODES["sync-data"]:
      return {
        kind: "sync-data",
        members: wire[1],
        records: wire[2],
        ...(wire[3] && { isIntroduction: true }),
      };
    case CODES.user:
      return { kind: "user", topic: wire[1], body: wire[2] };
    default:
      return wire satisfies never;
  }
}
