import type { ReplicaId } from "../manifest.ts";
import { decodeCbor, encodeCbor } from "@cluster-os/identity";
import { concatBytes, equalBytes, fromHex } from "@cluster-os/std";
import { z } from "zod";
import { hashOf } from "../entry.ts";

/** "I follow `leader` in `epoch`, and nobody of an earlier one." On disk before anybody is told. */
export interface KeptPromise {
  readonly epoch: number;
  readonly leader: ReplicaId;
}

/** The file in which a promise is kept cannot be believed. */
export class PromiseError extends Error {
  override readonly name = "PromiseError";
}

const VERSION = 1;
const CHECKSUM_BYTES = 32;
const PromiseBody = z.tuple([z.literal(VERSION), z.int().min(1), z.string().min(1).max(253)]);

export function encodePromise({ epoch, leader }: KeptPromise): Uint8Array {
  const body = encodeCbor([VERSION, epoch, leader]);
  return concatBytes(body, fromHex(hashOf(body)));
}

/** Throws PromiseError when it is damaged. */
export function decodePromise(bytes: Uint8Array): KeptPromise {
  const body = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
  if (!equalBytes(fromHex(hashOf(body)), bytes.subarray(body.length))) {
    throw new PromiseError(
      "the file `promise` is damaged: remove this replica from the set and add it again empty",
    );
  }
  const [, epoch, leader] = PromiseBody.parse(decodeCbor(body));
  return { epoch, leader };
}
