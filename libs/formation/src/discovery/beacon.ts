import {
  encodeCbor,
  nodeIdOf,
  openRecord,
  signRecord,
  type Identity,
  type NodeId,
  type RecordType,
} from "@cluster-os/identity";
import { ByteMemo, compareBytes } from "@cluster-os/std";
import { RingKeyId } from "@cluster-os/admission";
import { AddressPlan } from "@cluster-os/mesh";
import { z } from "zod";
import { bytesOf } from "../records/fields.ts";
import { isKeylessTag, type JoinKey } from "../admission/join-key.ts";
import type { JoinKeys } from "../admission/join-keys.ts";
import { Release } from "./release.ts";

/** Further subnets are omitted, because a beacon must fit in a datagram. */
export const MAX_LAN_SUBNETS = 12;

/**
 * A node's signed, unencrypted announcement to the LAN: its identity, public keys, join key tag and cluster.
 * It contains no secrets.
 */
export const Beacon = z.object({
  /** 8 bytes derived from the join key, or zeros without one. */
  tag: bytesOf(8),
  /** The sender's cluster, if it is a member. */
  clusterId: z
    .string()
    .regex(/^[0-9a-f]{32}$/)
    .optional(),
  /** The ID of a member's newest gossip key. It shows other members that they are behind. */
  ringKeyId: RingKeyId.optional(),
  wireguardKey: bytesOf(32),
  sealingKey: bytesOf(32),
  /** How many initial members the sender waits for. */
  expect: z.int().min(1).optional(),
  /** The sender's zone, if configured. The initial servers are spread over zones. */
  zone: z.string().max(63).optional(),
  /** IPv4 CIDRs of the sender's networks. */
  lanSubnets: z.array(z.string().max(18)).max(MAX_LAN_SUBNETS),
  /** IPv4 CIDRs of routes and name servers that the address plan should avoid if it can. Not sent by members. */
  routedSubnets: z.array(z.string().max(18)).max(MAX_LAN_SUBNETS).optional(),
  /** The address plan in the sender's config file. Not sent by members. */
  addressPlan: AddressPlan.optional(),
  /** What makes the sender a worse control-plane server than an ordinary PC. Not sent by members. */
  serverLimits: z.array(z.string().max(64)).max(16).optional(),
  /** Random for each start of the process. Two values that alternate under one node ID indicate two hosts. */
  instance: bytesOf(8),
  bootCounter: z.int().min(1),
  sequence: z.int().min(1),
  /** The largest number of candidates that the sender ever saw at once, including itself. */
  seenCount: z.int().min(1),
  /** Sent by unicast to a configured address. The receiver must respond, because it may be the only one. */
  isDirect: z.literal(true).optional(),
  /** The sender was in a cluster that merged into another. It may join a cluster, but never bootstraps one. */
  joinsOnly: z.literal(true).optional(),
  release: Release.optional(),
  /** Proves that the sender has the join key. The tag alone could be copied. */
  mac: bytesOf(32).optional(),
});
export type Beacon = z.infer<typeof Beacon>;

const BEACON: RecordType<Beacon> = { name: "beacon", version: 1, payload: Beacon };

/** How the sender's join key relates to this node's. */
export type JoinKeyRelation = "same-key" | "other-key" | "keyless";

export interface ReceivedBeacon extends Beacon {
  readonly nodeId: NodeId;
  readonly keyRelation: JoinKeyRelation;
}

type Start = Pick<Beacon, "bootCounter" | "instance">;

/**
 * Orders two process starts under one node ID. The instance breaks ties, because a clone can have the same
 * boot counter.
 */
export function isLaterStart(left: Start, right: Start): boolean {
  const difference = left.bootCounter - right.bootCounter;
  return (difference || compareBytes(left.instance, right.instance)) > 0;
}

export function signBeacon(
  beacon: Omit<Beacon, "tag" | "mac">,
  identity: Identity,
  joinKey: JoinKey,
): Uint8Array {
  const plain: Beacon = { ...beacon, tag: joinKey.tag };
  const mac = joinKey.mac("beacon", identity.publicKey, sharedBytes(plain));
  return signRecord(BEACON, { ...plain, ...(mac && { mac }) }, identity);
}

/** Throws a RecordError if the beacon is invalid. */
export function openBeacon(bytes: Uint8Array, joinKeys: JoinKeys): ReceivedBeacon {
  return opened.of(bytes, () => open(bytes, joinKeys), joinKeys.all.map(({ id }) => id).join(" "));
}

// The same beacon arrives once per interface and address family.
const opened = new ByteMemo<ReceivedBeacon>(512);

function open(bytes: Uint8Array, joinKeys: JoinKeys): ReceivedBeacon {
  const { payload, signer } = openRecord(BEACON, bytes);
  return { ...payload, nodeId: nodeIdOf(signer), keyRelation: keyRelationOf(payload, signer, joinKeys) };
}

/**
 * Returns the bytes that the MAC covers. Fields that older versions do not know are covered only by the
 * signature.
 */
function sharedBytes({
  zone: _zone,
  isDirect: _isDirect,
  joinsOnly: _joinsOnly,
  routedSubnets: _routedSubnets,
  addressPlan: _addressPlan,
  serverLimits: _serverLimits,
  release: _release,
  ...shared
}: Omit<Beacon, "mac">): Uint8Array {
  return encodeCbor(shared);
}

function keyRelationOf({ mac, ...plain }: Beacon, signer: Uint8Array, joinKeys: JoinKeys): JoinKeyRelation {
  if (isKeylessTag(plain.tag)) return "keyless";
  const key = joinKeys.find(plain.tag);
  return key?.isHeldBy(signer, mac, () => sharedBytes(plain)) ? "same-key" : "other-key";
}
