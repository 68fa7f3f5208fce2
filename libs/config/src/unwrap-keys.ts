/** Converts public keys in other formats, and keys that a mail program has wrapped, to OpenSSH's one-line format. */
import { createPublicKey } from "node:crypto";
import { normalizeSshKeys } from "./schema/accounts.ts";
import { isKeyData } from "./schema/ssh-keys.ts";

/** RFC 4716 or PEM. Word processors replace the hyphens with dashes. */
const BLOCK =
  /[-–—]{1,5} ?BEGIN (SSH2 |RSA |)PUBLIC KEY ?[-–—]{1,5}((?:(?!BEGIN )[^]){0,8192}?)[-–—]{1,5} ?END \1PUBLIC KEY ?[-–—]{1,5}/g;
/** A key type, and the words after it that could be base64. */
const WRAPPED = /\b((?:ssh|ecdsa|sk)-[\w@.-]{1,40})((?:\s+[A-Za-z0-9+/=]+(?![\w@.+/=-])){1,80})/g;

/**
 * Puts each whole key on the line where it starts. Empty lines replace the rest of it, so line numbers do not change.
 * Damaged keys stay as they are. `text` must not contain CR, which marks the removed line breaks.
 */
export function unwrapKeys(text: string): string {
  const replace = (old: string, key: string | undefined): string =>
    key === undefined ? old : "\r".repeat(old.split("\n").length - key.split("\n").length) + key;
  return text
    .replaceAll(WRAPPED, (old, type: string, words: string) => replace(old, joinWords(type, words)))
    .replaceAll(BLOCK, (old, label: string, body: string) =>
      replace(old, label === "SSH2 " ? fromRfc4716(body) : fromPem(label, body)),
    )
    .replaceAll(/\r[^\n]*/g, (line) => line.replaceAll("\r", "") + "\n".repeat(line.split("\r").length - 1));
}

function joinWords(type: string, words: string): string | undefined {
  let data = "";
  for (const { 0: word, index } of words.matchAll(/\s+\S+/g)) {
    data += word.trim();
    // Quoted-printable mail ends a wrapped line with =, and writes = as =3D.
    const whole = [data, data.replaceAll(/(?:=3D){1,2}$|=/g, (code) => "=".repeat(code.length / 3))].find(
      (candidate) => isKeyData(type, candidate),
    );
    if (whole === undefined) continue;
    // A comment or a greeting can have the length that a truncated key lacks.
    const isProse = /^\s+[A-Z]?[a-z]+$/.test(word) && word.split("\n").length !== 2;
    return isProse ? undefined : `${type} ${whole}${words.slice(index + word.length)}`;
  }
  return undefined;
}

function fromRfc4716(body: string): string | undefined {
  const text = body.replaceAll(/\\\n[ \t]*/g, "");
  const start = text.search(/\sAAAA[A-Za-z0-9+/]{12}/);
  const data = text.slice(start).replaceAll(/\s/g, "");
  const bytes = Buffer.from(data, "base64");
  const type = bytes.toString("latin1", 4, 4 + (bytes[3] ?? 0));
  const comment = /Comment:(.*)/i.exec(text.slice(0, start))?.[1]?.replaceAll(/["“”]/g, "") ?? "";
  // A DSA key is converted so that it gets its own message.
  if (type !== "ssh-dss" && !isKeyData(type, data)) return undefined;
  return normalizeSshKeys([`${type} ${data} ${comment.normalize()}`])[0];
}

function fromPem(label: string, body: string): string | undefined {
  try {
    const key = Buffer.from(body, "base64");
    const type = label === "" ? "spki" : "pkcs1";
    const {
      kty,
      crv = "",
      e,
      n,
      x,
      y,
    } = createPublicKey({ key, format: "der", type }).export({ format: "jwk" });
    if (kty === "RSA") return keyLine("ssh-rsa", positive(decode(e)), positive(decode(n)));
    if (crv === "Ed25519") return keyLine("ssh-ed25519", decode(x));
    if (!crv.startsWith("P-")) return undefined;
    const curve = crv.replace("P-", "nistp");
    const point = Buffer.concat([Buffer.of(4), decode(x), decode(y)]);
    return keyLine(`ecdsa-sha2-${curve}`, Buffer.from(curve), point);
  } catch {
    return undefined;
  }
}

function decode(base64url = ""): Buffer {
  return Buffer.from(base64url, "base64url");
}

/** SSH's integers are signed (RFC 4251). */
function positive(integer: Buffer): Buffer {
  return (integer[0] ?? 0) < 0x80 ? integer : Buffer.concat([Buffer.of(0), integer]);
}

function keyLine(type: string, ...parts: readonly Buffer[]): string {
  const fields = [Buffer.from(type), ...parts].flatMap((part) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(part.length);
    return [length, part];
  });
  return `${type} ${Buffer.concat(fields).toString("base64")}`;
}
