import { decodeCbor, encodeCbor } from "@cluster-os/identity";
import { fromHex, toHex, type Instant } from "@cluster-os/std";
import { z } from "zod";
import type { Hash } from "./entry.ts";
import type { Position } from "./position.ts";

/** A message between the replicas of one directory. `epoch` is the sender's epoch, or that of the request in a response. */
export type Message =
  /** A candidate requests that a replica reject all earlier epochs from now on. */
  | { readonly kind: "promise-request"; readonly epoch: number }
  /** The promise is on disk. Includes the sender's newest encoded manifest, and the position of a newer snapshot that it lost. */
  | {
      readonly kind: "promise";
      readonly epoch: number;
      readonly manifest: Uint8Array | undefined;
      readonly lost: Position | undefined;
    }
  /** The sender honors another leader's hold for `ms` more milliseconds. The candidate should retry then. */
  | { readonly kind: "wait"; readonly epoch: number; readonly ms: number }
  /** Rejects the epoch, because the sender has already promised `promised`. */
  | { readonly kind: "refusal"; readonly epoch: number; readonly promised: number }
  /** A snapshot to store, as a full manifest. */
  | { readonly kind: "offer"; readonly epoch: number; readonly manifest: Uint8Array }
  /** Snapshot `sequence`, as a difference from snapshot `base` of this epoch, which the follower has acknowledged. */
  | {
      readonly kind: "change";
      readonly epoch: number;
      readonly base: number;
      readonly sequence: number;
      readonly difference: Uint8Array;
    }
  /** The leader's newest sequence, for followers that may have missed it. */
  | { readonly kind: "announce"; readonly epoch: number; readonly sequence: number }
  /** Requests a hold of `ms` milliseconds, or releases it with 0. `at` is by the sender's clock and is echoed in `held`. */
  | { readonly kind: "hold"; readonly epoch: number; readonly at: Instant; readonly ms: number }
  /** Grants the hold, starting when the request was received. */
  | { readonly kind: "held"; readonly epoch: number; readonly at: Instant }
  /** Snapshot `sequence` of this epoch is on disk with all its blocks. 0 means that no snapshot of this epoch is. */
  | { readonly kind: "ack"; readonly epoch: number; readonly sequence: number }
  | { readonly kind: "want"; readonly epoch: number; readonly hashes: readonly Hash[] }
  | { readonly kind: "blocks"; readonly epoch: number; readonly blocks: readonly Uint8Array[] };

/** A message is malformed or has another protocol version. */
export class MessageError extends Error {
  override readonly name = "MessageError";
}

const VERSION = 1;
/** The maximum number of hashes in one `want` message. */
export const MAX_HASHES = 1024;

const Epoch = z.int().min(1);
const Sequence = z.int().min(0);
const Milliseconds = z.int().min(0);
const Bytes = z.instanceof(Uint8Array);
const Raw = Bytes.refine(({ length }) => length === 32);
const Lost = z.tuple([Epoch, Sequence]);
const Body = z.union([
  z.tuple([z.literal("promise-request"), Epoch]),
  z.tuple([z.literal("promise"), Epoch, z.array(Bytes).max(1), z.array(Lost).max(1)]),
  z.tuple([z.literal("wait"), Epoch, Milliseconds]),
  z.tuple([z.literal("refusal"), Epoch, Sequence]),
  z.tuple([z.literal("offer"), Epoch, Bytes]),
  z.tuple([z.literal("change"), Epoch, Sequence, Sequence, Bytes]),
  z.tuple([z.literal("announce"), Epoch, Sequence]),
  z.tuple([z.literal("hold"), Epoch, Milliseconds, Milliseconds]),
  z.tuple([z.literal("held"), Epoch, Milliseconds]),
  z.tuple([z.literal("ack"), Epoch, Sequence]),
  z.tuple([z.literal("want"), Epoch, z.array(Raw).max(MAX_HASHES)]),
  z.tuple([z.literal("blocks"), Epoch, z.array(Bytes)]),
]);
const Wire = z.tuple([z.literal(VERSION), z.string().min(1).max(64), Body]);

/** Encodes a message. `name` identifies the replicated directory, so that several directories can share one connection. */
export function encodeMessage(name: string, message: Message): Uint8Array {
  return encodeCbor([VERSION, name, pack(message)]);
}

/** Decodes a message. Throws MessageError if it is not in the format that `encodeMessage` writes. */
export function decodeMessage(bytes: Uint8Array): { readonly name: string; readonly message: Message } {
  try {
    const [, name, body] = Wire.parse(decodeCbor(bytes));
    return { name, message: unpack(body) };
  } catch (cause) {
    throw new MessageError("not a message between replicas", { cause });
  }
}

function pack(message: Message): readonly unknown[] {
  const { kind, epoch } = message;
  switch (kind) {
    case "promise-request":
      return [kind, epoch];
    case "promise": {
      const { manifest, lost } = message;
      return [kind, epoch, manifest ? [manifest] : [], lost ? [[lost.epoch, lost.sequence]] : []];
    }
    case "wait":
      return [kind, epoch, message.ms];
    case "refusal":
      return [kind, epoch, message.promised];
    case "offer":
      return [kind, epoch, message.manifest];
    case "change":
      return [kind, epoch, message.base, message.sequence, message.difference];
    case "hold":
      return [kind, epoch, message.at, message.ms];
    case "held":
      return [kind, epoch, message.at];
    case "announce":
    case "ack":
      return [kind, epoch, message.sequence];
    case "want":
      return [kind, epoch, message.hashes.map(fromHex)];
    case "blocks":
      return [kind, epoch, [...message.blocks]];
    default:
      return message satisfies never;
  }
}

function unpack(body: z.infer<typeof Body>): Message {
  const [kind, epoch] = body;
  switch (kind) {
    case "promise-request":
      return { kind, epoch };
    case "promise": {
      const [manifest] = body[2];
      const [lost] = body[3];
      return { kind, epoch, manifest, lost: lost && { epoch: lost[0], sequence: lost[1] } };
    }
    case "wait":
      return { kind, epoch, ms: body[2] };
    case "refusal":
      return { kind, epoch, promised: body[2] };
    case "offer":
      return { kind, epoch, manifest: body[2] };
    case "change":
      return { kind, epoch, base: body[2], sequence: body[3], difference: body[4] };
    case "hold":
      return { kind, epoch, at: body[2], ms: body[3] };
    case "held":
      return { kind, epoch, at: body[2] };
    case "announce":
    case "ack":
      return { kind, epoch, sequence: body[2] };
    case "want":
      return { kind, epoch, hashes: body[2].map(toHex) };
    case "blocks":
      return { kind, epoch, blocks: body[2] };
  }
}
