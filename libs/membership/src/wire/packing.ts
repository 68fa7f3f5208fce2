import { encodeMessage, type Body } from "./message.ts";
import { SEALING_BYTES } from "./sealing.ts";

/** The CBOR overhead of a byte string of up to 64 KiB, in bytes. */
export const UPDATE_OVERHEAD_BYTES = 3;
// The length field of the update list grows by up to two bytes.
const LIST_GROWTH_BYTES = 2;

/** Returns how many bytes of updates fit beside `body` in an encrypted message of `messageBytes`. */
export function roomForUpdates(body: Body, messageBytes: number): number {
  const bare = encodeMessage({ body, updates: [] }).length;
  return Math.max(0, messageBytes - SEALING_BYTES - bare - LIST_GROWTH_BYTES);
}

/** Splits updates, in order, into parts of at most `room` bytes. A larger update gets its own part. */
export function splitUpdates(
  updates: readonly Uint8Array[],
  room: number,
): readonly (readonly Uint8Array[])[] {
  const parts: Uint8Array[][] = [];
  let left = 0;
  for (const item of updates) {
    const size = item.length + UPDATE_OVERHEAD_BYTES;
    if (parts.length === 0 || size > left) {
      parts.push([]);
      left = room;
    }
    parts.at(-1)!.push(item);
    left -= size;
  }
  return parts;
}
