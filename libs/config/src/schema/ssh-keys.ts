import { z } from "zod";
import { checkedString } from "./field.ts";

/** The number of length-prefixed parts in each type of public key (RFC 4253, 5656 and 8709, OpenSSH's PROTOCOL.u2f). */
const PARTS: ReadonlyMap<string, number> = new Map([
  ["ssh-ed25519", 2],
  ["ssh-rsa", 3],
  ["ecdsa-sha2-nistp256", 3],
  ["ecdsa-sha2-nistp384", 3],
  ["ecdsa-sha2-nistp521", 3],
  ["sk-ssh-ed25519@openssh.com", 3],
  ["sk-ecdsa-sha2-nistp256@openssh.com", 4],
]);

const FIX = "paste the whole line from your .pub file, which starts with ssh-ed25519, ssh-rsa or ecdsa-sha2";

/** The `sshKeys` field of the config file. Each entry is one line of an authorized_keys file, without options. */
export const ConfigSshKeys = z.array(checkedString(sshKeyProblem)).max(64);

/** Splits text that holds several public keys, and puts each on one line. */
export function splitSshKeys(text: string): readonly string[] {
  return text.replaceAll(/\s+/g, " ").split(/ (?=(?:ssh|ecdsa|sk)-[\w@.-]{1,40} AAAA)/);
}

/** Explains a line that starts a private key, or a public key that `unwrapKeys` could not convert. */
export function foreignKeyProblem(line: string): string | undefined {
  if (/BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY/.test(line))
    return `this is a private key, which must not be shared; in its place, ${FIX}`;
  const putty = 'copy the text under "Public key for pasting into OpenSSH authorized_keys file" in PuTTYgen';
  if (line.includes("PuTTY-User-Key-File"))
    return `this is a PuTTY private key (.ppk), which must not be shared; in its place, ${putty}`;
  if (line.includes("BEGIN SSH2 PUBLIC KEY"))
    return `this public key is in the format that PuTTY saves, but is incomplete or damaged; ${putty}`;
  if (/BEGIN (RSA )?PUBLIC KEY/.test(line))
    return `this public key in PEM format is damaged, or of a type that SSH does not use; ${FIX}`;
  return undefined;
}

/** Explains why a line is not a public key, as the end of a sentence about it. */
export function sshKeyProblem(key: string): string | undefined {
  const [type = "", data = "", ...rest] = key.split(" ");
  if (/[\p{Cc}\u2028\u2029]/u.test(key)) return `contains a control character; ${FIX}`;
  if (type === "ssh-dss")
    return "is a DSA key, which OpenSSH does not accept; create a key with `ssh-keygen -t ed25519`";
  if (key.includes("SHA256:") && !PARTS.has(type)) return `is a fingerprint, not a key; ${FIX}`;
  if (key.endsWith(".pub") && !PARTS.has(type)) return `is a file name, not a key; ${FIX}`;
  if (!PARTS.has(type)) return `does not start with a key type; ${FIX}`;
  if (isKeyData(type, data)) return undefined;
  const isBroken = rest.slice(0, 64).some((_, at) => isKeyData(type, data + rest.slice(0, at + 1).join("")));
  return isBroken
    ? "has a line break or a space inside the key; put the whole key on one line"
    : `is incomplete or damaged; ${FIX}`;
}

/** Whether `base64` is a whole public key of this type. */
export function isKeyData(type: string, base64: string): boolean {
  const bytes = Buffer.from(base64, "base64");
  if (bytes.toString("base64") !== base64) return false;
  const parts: Buffer[] = [];
  let at = 0;
  while (at + 4 <= bytes.length) {
    const end = at + 4 + bytes.readUInt32BE(at);
    parts.push(bytes.subarray(at + 4, end));
    at = end;
  }
  const isWhole = at === bytes.length && parts.length === PARTS.get(type) && parts[0]?.toString() === type;
  return isWhole && (!type.includes("ed25519") || parts[1]?.length === 32);
}
