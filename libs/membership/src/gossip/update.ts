import { CodecError, decodeCbor, encodeCbor, nodeIdOf, publicKeyOf, type NodeId } from "@cluster-os/identity";
import { ByteMemo } from "@cluster-os/std";
import { z } from "zod";
import type { Address } from "../table/member.ts";
import type { AccusationKind } from "../table/merge.ts";
import { Incarnation } from "../wire/records.ts";

/**
 * One gossip update. A statement is a record signed by the node that it describes. An accusation names its
 * accuser. A cluster record is verified by the caller's `verifyFact`.
 */
export type Update =
  | { readonly kind: "cluster-record"; readonly key: string; readonly bytes: Uint8Array }
  /** `address` is where the reporter reaches the node, without a zone. It is empty for the reporter itself. */
  | { readonly kind: "alive"; readonly record: Uint8Array; readonly address: Address }
  | { readonly kind: "left"; readonly record: Uint8Array }
  | Accusation;

export interface Accusation {
  readonly kind: AccusationKind;
  readonly nodeId: NodeId;
  readonly incarnation: number;
  readonly accuser: NodeId;
}

const Bytes = z.instanceof(Uint8Array);

/** A node ID as its 32 raw key bytes. */
export const WireNodeId = Bytes.refine((key) => key.length === 32, "a key has 32 bytes").transform(nodeIdOf);
export const RecordKey = z.string().min(1).max(200);

const CODES = { "cluster-record": 0, alive: 1, left: 2, suspect: 3, failed: 4 } as const satisfies Record<
  Update["kind"],
  number
>;

const WireUpdate = z.union([
  z.tuple([z.literal(CODES["cluster-record"]), RecordKey, Bytes]),
  z.tuple([z.literal(CODES.alive), Bytes, z.string().max(100)]),
  z.tuple([z.literal(CODES.left), Bytes]),
  z.tuple([z.literal([CODES.suspect, CODES.failed]), WireNodeId, Incarnation, WireNodeId]),
]);

/** Encodes an update as a CBOR array of the kind's code and its fields. */
export function encodeUpdate(update: Update): Uint8Array {
  const code = CODES[update.kind];
  switch (update.kind) {
    case "cluster-record":
      return encodeCbor([code, update.key, update.bytes]);
    case "alive":
      return encodeCbor([code, update.record, update.address]);
    case "left":
      return encodeCbor([code, update.record]);
    case "suspect":
    case "failed":
      return encodeCbor([code, publicKeyOf(update.nodeId), update.incarnation, publicKeyOf(update.accuser)]);
    default:
      return update satisfies never;
  }
}

/** Decodes an update, or returns undefined if it is malformed. Does not verify signatures. */
export function decodeUpdate(bytes: Uint8Array): Update | undefined {
  // Large updates are cluster records, which are rare and not worth caching.
  if (bytes.length > MAX_CACHED_BYTES) return decode(bytes);
  return decoded.of(bytes, (unknown) => decode(unknown) ?? INVALID) || undefined;
}

const MAX_CACHED_BYTES = 600;
const INVALID = false;
const decoded = new ByteMemo<Update | typeof INVALID>(1_024);

function decode(bytes: Uint8Array): Update | undefined {
  const parsed = WireUpdate.safeParse(decodeOrUndefined(bytes));
  if (!parsed.success) return undefined;
  const wire = parsed.data;
  switch (wire[0]) {
    case CODES["cluster-record"]:
      return { kind: "cluster-record", key: wire[1], bytes: wire[2] };
    case CODES.alive:
      return { kind: "alive", record: wire[1], address: wire[2] };
    case CODES.left:
      return { kind: "left", record: wire[1] };
    case CODES.suspect:
      return { kind: "suspect", nodeId: wire[1], incarnation: wire[2], accuser: wire[3] };
    case CODES.failed:
      return { kind: "failed", nodeId: wire[1], incarnation: wire[2], accuser: wire[3] };
    default:
      return wire satisfies never;
  }
}

/** Decodes untrusted bytes, or returns undefined if they are not valid CBOR. */
export function decodeOrUndefined(bytes: Uint8Array): unknown {
  try {
    return decodeCbor(bytes);
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}
