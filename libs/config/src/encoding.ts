/** The size of the largest config file that is read. */
export const MAX_CONFIG_FILE_BYTES = 256 * 1024;

/** The encodings in which text editors save the config file. */
export type Encoding = "utf-8" | "utf-16le" | "utf-16be" | "windows-1252";

/**
 * Returns the text of a config file saved as UTF-8 or UTF-16, with or without a byte order mark, or as Windows-1252.
 * It never throws: `parseConfigFile` explains what is wrong with the result, including its size.
 */
export function decodeConfigFile(bytes: Uint8Array): string {
  // One character per byte keeps the text above the limit in every encoding.
  if (bytes.length > MAX_CONFIG_FILE_BYTES)
    return Buffer.from(bytes.subarray(0, MAX_CONFIG_FILE_BYTES + 1)).toString("latin1");
  const encoding = encodingOf(bytes);
  const isCut = encoding.startsWith("utf-16") && bytes.length % 2 === 1 && bytes.at(-1) === 0;
  return withoutPadding(new TextDecoder(encoding).decode(isCut ? bytes.subarray(0, -1) : bytes));
}

/** Detects the encoding from the byte order mark, or else from the content. */
export function encodingOf(bytes: Uint8Array): Encoding {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return "utf-16le";
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return "utf-16be";
  if (bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf) return "utf-8";
  // In UTF-16, every second byte of ASCII text is zero. Zeros at the end are padding.
  const content = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
  const zeros = (parity: number): number =>
    content.filter((byte, at) => byte === 0 && at % 2 === parity).length;
  const [even, odd] = [zeros(0), zeros(1)];
  if (odd > content.length / 5 && odd > even * 4) return "utf-16le";
  if (even > content.length / 5 && even > odd * 4) return "utf-16be";
  return Buffer.from(Buffer.from(bytes).toString("utf8")).equals(bytes) ? "utf-8" : "windows-1252";
}

/** Removes the NUL and end-of-file characters that some editors and file systems leave after the text. */
export function withoutPadding(text: string): string {
  let end = text.length;
  while (end > 0 && "\0\x1a".includes(text.charAt(end - 1))) end -= 1;
  // A file with nothing else is damaged, not empty.
  return end === 0 ? text : text.slice(0, end);
}

/** Encodes `text` in the same way as `original`, with a byte order mark if that has one. */
export function encodeLike(original: Uint8Array, text: string): Uint8Array {
  const encoding = encodingOf(original);
  if (encoding === "windows-1252") {
    const characters = new TextDecoder(encoding).decode(Uint8Array.from({ length: 256 }, (_, byte) => byte));
    return Uint8Array.from(text, (character) => characters.indexOf(character));
  }
  const hasMark = new TextDecoder(encoding, { ignoreBOM: true })
    .decode(original.subarray(0, 4))
    .startsWith("\uFEFF");
  const bytes = Buffer.from(hasMark ? `\uFEFF${text}` : text, encoding === "utf-8" ? "utf8" : "utf16le");
  return encoding === "utf-16be" ? bytes.swap16() : bytes;
}
