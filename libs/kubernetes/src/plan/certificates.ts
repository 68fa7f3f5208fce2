import { X509Certificate } from "node:crypto";
import { parse } from "yaml";

/**
 * The renewal state of a node's certificates:
 *
 * - current: no renewal is needed;
 * - due: two thirds of the lifetime have passed; renew when the cluster can spare this node;
 * - urgent: five sixths have passed, and at most a sixth of a year is left; renew even if other servers are down;
 * - expired: peers reject them, so this node cannot coordinate with the cluster;
 * - begun: a renewal was interrupted.
 */
export type CertificateState = "current" | "due" | "urgent" | "expired" | "begun";

/** The default certificate lifetime of kubeadm and k3s: one year, in milliseconds. */
export const CERTIFICATE_LIFE_MS = 365 * 86_400_000;

/** Longer than any hardware lasts, because the CA certificate is not renewed and all authentication depends on it. */
export const CA_LIFE_MS = 30 * CERTIFICATE_LIFE_MS;

/**
 * Evaluates the certificate that expires first. Its notBefore does not show its age, because kubeadm copies that from the CA. So
 * the age is derived from `lifeMs`, the lifetime of newly issued certificates.
 */
export function evaluateCertificates(
  expiries: readonly number[],
  { wallTime, lifeMs }: { readonly wallTime: number; readonly lifeMs: number },
): Exclude<CertificateState, "begun"> {
  const leftMs = Math.min(...expiries) - wallTime;
  if (leftMs <= 0) return "expired";
  // Raising the configured lifetime must not make existing one-year certificates urgent.
  if (leftMs <= Math.min(lifeMs, CERTIFICATE_LIFE_MS) / 6) return "urgent";
  return leftMs <= lifeMs / 3 ? "due" : "current";
}

/** Returns the expiry of a PEM certificate in Unix milliseconds, or 0 (expired) if it cannot be parsed. */
export function certificateExpiry(pem: string): number {
  try {
    return Date.parse(new X509Certificate(pem).validTo);
  } catch {
    return 0;
  }
}

/** Returns the client certificate of a kubeconfig as PEM, or an empty string if there is none. */
export function certificateOfKubeconfig(text: string): string {
  const config = parse(text) as {
    readonly users?: readonly { readonly user?: Record<string, unknown> }[];
  } | null;
  const data = config?.users?.[0]?.user?.["client-certificate-data"];
  return typeof data === "string" ? Buffer.from(data, "base64").toString("utf8") : "";
}
