import type { ReplicaId } from "../manifest.ts";
import { decodeCbor, encodeCbor } from "@cluster-os/identity";
import { concatBytes, equalBytes, fromHex } from "@cluster-os/std";
import { z } from "zod";
import { hashOf } from "../entry.ts";

/** A promise to follow `leader` in `epoch` and to reject earlier epochs. It is persisted before it is sent. */
export interface StoredPromise {
  readonly epoch: number;
  readonly leader: ReplicaId;
}

/** The promise file is damaged. */
export class PromiseError extends Error {
  override readonly name = "PromiseError";
}

const VERSION = 1;
const CHECKSUM_BYTES = 32;
const PromiseBody = z.tuple([z.literal(VERSION), z.int().min(1), z.string().min(1).max(253)]);

export function encodePromise({ epoch, leader }: StoredPromise): Uint8Array {
  const body = encodeCbor([VERSION, epoch, leader]);
  return concatBytes(body, fromHex(hashOf(body)));
}

/** Decodes the promise file. Throws PromiseError if its checksum does not match. */
export function decodePromise(bytes: Uint8Array): StoredPromise {
  const body = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
  if (!equalBytes(fromHex(hashOf(body)), bytes.subarray(body.length))) {
    throw new PromiseError(
      "the file `promise` is damaged: remove this replica from the set and add it again empty",
    );
  }
  const [, epoch, leader] = PromiseBody.parse(decodeCbor(body));
  return { epoch, leader };
}
