import { decodeConfigFile, encodeLike } from "./encoding.ts";

/** Adds a join key to a config file. Comments, line ends, the encoding and all other values are kept. */
export function withJoinKey(bytes: Uint8Array, joinKey: string): Uint8Array {
  const text = decodeConfigFile(bytes);
  const lineEnd = /\r\n|\r|\n/.exec(text)?.[0] ?? "\n";
  const separator = text === "" || /[\r\n]$/.test(text) ? "" : lineEnd;
  return encodeLike(bytes, `${text}${separator}joinKey: ${joinKey}${lineEnd}`);
}
