import { decode, encode, rfc8949EncodeOptions } from "cborg";

/** The bytes are not in the deterministic encoding that this project writes. */
export class CodecError extends Error {
  override readonly name = "CodecError";
}

const ENCODING = { ...rfc8949EncodeOptions, ignoreUndefinedProperties: true };
const DECODING = {
  strict: true,
  allowIndefinite: false,
  allowUndefined: false,
  rejectDuplicateMapKeys: true,
};

/**
 * Encodes deterministic CBOR (RFC 8949 section 4.2.1). Equal values have equal bytes on every node, so
 * signing the bytes signs the value. Keys whose value is undefined are omitted.
 */
export function encodeCbor(value: unknown): Uint8Array {
  return encode(value, ENCODING);
}

/** Builds an array from encoded items. The result equals `encodeCbor` of the decoded array. */
export function encodeCborArray(items: readonly Uint8Array[]): Uint8Array {
  const joined = Buffer.concat([arrayHead(items.length), ...items]);
  return new Uint8Array(joined.buffer, joined.byteOffset, joined.length);
}

const ARRAY = 4 << 5;

/** Encodes major type 4 with the shortest form of the length (RFC 8949 sections 3 and 4.2.1). */
function arrayHead(length: number): Uint8Array {
  const head = Uint8Array.from(encodeCbor(length));
  head[0] = (head[0] ?? 0) | ARRAY;
  return head;
}

/** Decodes CBOR. Rejects indefinite lengths, non-minimal numbers, duplicate keys and trailing bytes. */
export function decodeCbor(bytes: Uint8Array): unknown {
  try {
    return decode(bytes, DECODING);
  } catch (cause) {
    throw new CodecError("not deterministic CBOR", { cause });
  }
}
