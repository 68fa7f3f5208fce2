import { createHmac } from "node:crypto";

/** The claims of a token. Times are in Unix seconds. */
export interface TokenClaims {
  readonly user: string;
  readonly issuedAt: number;
  readonly expiresAt: number;
}

/**
 * Creates a token for slurmctld's auth/jwt: a JSON Web Token (RFC 7519) signed with HMAC-SHA256 (RFC 7518, section 3.2), with the
 * user in the `sun` claim (see SLURM's "JSON Web Tokens (JWT) Authentication"). The same claims and key yield the same token.
 */
export function signToken({ user, issuedAt, expiresAt }: TokenClaims, key: Uint8Array): string {
  const signed = [
    { alg: "HS256", typ: "JWT" },
    { sun: user, iat: issuedAt, exp: expiresAt },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${createHmac("sha256", key).update(signed).digest("base64url")}`;
}
