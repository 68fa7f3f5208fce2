import { z } from "zod";

export const Bytes: z.ZodType<Uint8Array> = z.instanceof(Uint8Array);

/** A byte string of exactly this length. */
export function bytesOf(length: number): z.ZodType<Uint8Array> {
  return Bytes.refine((bytes) => bytes.length === length, `${length} bytes`);
}
