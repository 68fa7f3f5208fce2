/** What the accounts service, the CLI and the nodes share. Both Secrets are in the namespace cluster-os. */
import { createHash } from "node:crypto";
import type { Rng } from "@cluster-os/std";
import { z } from "zod";
import type { ClusterUserObject } from "../users/cluster-user.ts";
import { encodeSecretJson, parseSecretJson } from "../users/secrets.ts";

export const ACCOUNTS_SERVICE = "jupyterhub-accounts";
export const ACCOUNTS_PORT = 8090;
/** The audience of the service account token with which the hub calls the service. */
export const ACCOUNTS_AUDIENCE = "cluster-os-accounts";

/** Has the key {@link SETUP_CODE_KEY} while a code is valid. It stays without the key, so that only root issues another code. */
export const SETUP_CODE_SECRET = "jupyterhub-setup";
export const SETUP_CODE_KEY = "code";

/** Holds at most one {@link PasswordLink} per user, in JSON. The key is the login name. */
export const PASSWORD_LINKS_SECRET = "password-links";
export const PASSWORD_LINK_DAYS = 7;

/** Values in base64, as in a Secret. */
export type SecretData = Readonly<Record<string, string>>;

/** Crockford's base32, which has no letters that look like digits. */
const CODE_ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const CODE = /^[0-9A-Z]{4}(-[0-9A-Z]{4}){3}$/;

/** 80 random bits, for example 7K2M-Q9XD-04TB-HW5E. */
export function newSetupCode(rng: Rng): string {
  const group = (): string =>
    Array.from(rng.bytes(4), (byte) => CODE_ALPHABET.charAt(byte % CODE_ALPHABET.length)).join("");
  return Array.from({ length: 4 }, group).join("-");
}

/** The valid code in the Secret {@link SETUP_CODE_SECRET}, if there is one. */
export function readSetupCode(secret: { readonly data?: SecretData } | undefined): string | undefined {
  const code = Buffer.from(secret?.data?.[SETUP_CODE_KEY] ?? "", "base64").toString("utf8");
  return CODE.test(code) ? code : undefined;
}

export function setupCodeData(code: string): SecretData {
  return { [SETUP_CODE_KEY]: btoa(code) };
}

/** Also true before the user has an account. */
export function isAdministrator({ metadata, spec }: ClusterUserObject): boolean {
  return spec?.admin === true && spec.disabled !== true && metadata.deletionTimestamp === undefined;
}

export const PasswordLink = z.object({
  /** SHA-256 of the token, in hex. The token itself is never stored. */
  digest: z.string().regex(/^[0-9a-f]{64}$/),
  expiresAt: z.iso.datetime(),
  /** `metadata.uid` of the ClusterUser, so that the link does not work for a later user of the same name. */
  objectUid: z.string(),
});
export type PasswordLink = z.output<typeof PasswordLink>;

export function linkDigest(token: string): string {
  return createHash("sha256").update(token).digest("hex");
}

export function newPasswordLink(
  user: ClusterUserObject,
  nowMs: number,
  rng: Rng,
): { readonly token: string; readonly link: PasswordLink } {
  const token = Buffer.from(rng.bytes(24)).toString("base64url");
  const expiresAt = new Date(nowMs + PASSWORD_LINK_DAYS * 86_400_000).toISOString();
  return { token, link: { digest: linkDigest(token), expiresAt, objectUid: user.metadata.uid ?? "" } };
}

/** The token is in the fragment, which browsers do not send, so no proxy logs it. */
export function passwordLinkUrl(hubUrl: string, token: string): string {
  return `${hubUrl.replace(/\/+$/, "")}/hub/set-password#${token}`;
}

/** The links that have not expired, by login name. */
export function readPasswordLinks(data: SecretData | undefined, nowMs: number): Map<string, PasswordLink> {
  const links = new Map<string, PasswordLink>();
  for (const [name, value] of Object.entries(data ?? {})) {
    const link = parseSecretJson(PasswordLink, value);
    if (link && Date.parse(link.expiresAt) > nowMs) links.set(name, link);
  }
  return links;
}

export function passwordLinksData(links: ReadonlyMap<string, PasswordLink>): SecretData {
  return Object.fromEntries([...links].map(([name, link]) => [name, encodeSecretJson(link)]));
}
