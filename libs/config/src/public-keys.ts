import { decodeConfigFile } from "./encoding.ts";
import { MAX_SSH_KEYS, normalizeSshKeys } from "./schema/accounts.ts";
import { foreignKeyProblem, splitSshKeys } from "./schema/ssh-keys.ts";
import { userKeyProblem } from "./schema/users.ts";
import { foreignContent } from "./syntax.ts";
import { DASH, plainSpaces, unquote } from "./typography.ts";
import { unwrapKeys } from "./unwrap-keys.ts";

export const MAX_PUBLIC_KEY_BYTES = 64 * 1024;

export type PublicKeys =
  | { readonly keys: string[]; readonly problem?: undefined }
  | { readonly keys?: undefined; readonly problem: string };

/** A key or a piece of one. */
const KEY_PART = /AAAA[A-Za-z0-9+/]{12}|^(ssh-(rsa|dss|ed25519)|ecdsa-sha2-\w+)( |$)/;
/** Options of authorized_keys. They are rejected, because the key would allow more without them. */
const OPTIONS =
  /^(restrict|cert-authority|no-(pty|\w+-forwarding))(,| |$)|^(command|from|expiry-time|permit\w+)=/;
/** A list's bullet, or "My key:". */
const INTRODUCTION = /^([-*•]|[\p{L} ,.!'’]{1,200}:) ?(?=["'“`]?(ssh|ecdsa|sk)-)/u;

/**
 * Reads the public keys in a file or a mail, in OpenSSH, RFC 4716 (PuTTY) or PEM format, as lines for a ClusterUser.
 * Text around the keys is ignored. A problem never quotes the input, which could be a private key.
 */
export function readPublicKeys(input: string | Uint8Array): PublicKeys {
  if (input.length > MAX_PUBLIC_KEY_BYTES)
    return {
      problem: `the text is too large; use a .pub file of at most ${MAX_PUBLIC_KEY_BYTES / 1024} KiB`,
    };
  const text = unwrapKeys(plainLines(typeof input === "string" ? input : decode(input)));
  // Mail can also wrap the line that marks a private key.
  const foreign = foreignContent(text)?.message ?? foreignKeyProblem(text.replaceAll("\n", " "));
  if (foreign !== undefined) return { problem: foreign };
  const lines = text.split("\n");
  const found: string[] = [];
  for (const [at, line] of lines.entries()) {
    if (OPTIONS.test(line))
      return {
        problem: `line ${at + 1} does not start with a key type; keys with options belong in ~/.ssh/authorized_keys`,
      };
    if (!KEY_PART.test(line)) continue;
    const keys = splitSshKeys(unquote(line.replace(INTRODUCTION, "").replaceAll("`", "")).trim());
    const problem = keys.map(userKeyProblem).find(Boolean);
    if (problem !== undefined) return { problem: `line ${at + 1} ${problem}` };
    found.push(...keys);
  }
  const keys = normalizeSshKeys(found);
  if (keys.length > MAX_SSH_KEYS)
    return { problem: `a user can have at most ${MAX_SSH_KEYS} SSH keys; remove those that are not in use` };
  if (keys.length > 0) return { keys };
  return { problem: `the text contains no key; it ${userKeyProblem(lines.join(" ").trim()) ?? "is empty"}` };
}

/** PowerShell's `>>` appends UTF-16 to a file in any encoding. Without its zero bytes, such a key is ASCII. */
function decode(bytes: Uint8Array): string {
  const text = decodeConfigFile(bytes);
  const ascii = new TextDecoder().decode(bytes.filter((byte) => byte !== 0 && byte < 0xfe));
  return ascii.split("AAAA").length > text.split("AAAA").length ? ascii : text;
}

/** Removes comment lines, and what mail programs add: quote marks, links and typographic characters. */
function plainLines(text: string): string {
  return plainSpaces(text)
    .replaceAll(DASH, "-")
    .replaceAll(/<mailto:[^<>\s]*>/g, "")
    .split(/\r{0,2}\n|[\r\u2028\u2029]/)
    .map((line) =>
      line
        .replaceAll(/\s+/g, " ")
        .replace(/^[ >|]*(#.*)?/, "")
        .trim(),
    )
    .join("\n");
}
