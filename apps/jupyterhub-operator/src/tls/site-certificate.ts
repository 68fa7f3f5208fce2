import { createPrivateKey, X509Certificate, type KeyObject } from "node:crypto";
import type { CertifiedKey } from "@cluster-os/api";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const MAX_PEM_LENGTH = 65_536;

export interface SiteProblem {
  readonly reason: string;
  /** What is wrong and what to do. It never quotes the key. */
  readonly problem: string;
}

export interface SiteCertificate {
  /** Encoded again, so that haproxy reads exactly what was checked. */
  readonly pair: CertifiedKey;
  readonly expiresAt: Date;
}

/** Checks what browsers and haproxy would reject, except for trust in the issuer. */
export function checkSiteCertificate(
  pair: CertifiedKey,
  hostname: string,
  nowMs: number,
): SiteCertificate | SiteProblem {
  const chain = parseChain(pair.certificate);
  const [leaf] = chain;
  if (!leaf)
    return {
      reason: "InvalidCertificate",
      problem:
        "tls.crt is missing, damaged or larger than 64 KiB; store the certificate and its intermediates in PEM",
    };
  const key = parseKey(pair.key);
  if (!key)
    return {
      reason: "InvalidKey",
      problem: "tls.key is missing, damaged or encrypted; store the key in PEM without a passphrase",
    };
  if (!isSupported(key))
    return {
      reason: "InvalidKey",
      problem:
        "browsers do not accept this kind of key; use RSA with at least 2048 bits, or ECDSA with P-256 or P-384",
    };
  if (!leaf.checkPrivateKey(key))
    return {
      reason: "KeyMismatch",
      problem:
        "tls.key does not belong to the first certificate in tls.crt; put the server's certificate first, with its own key",
    };
  if (!covers(leaf.toString(), hostname))
    return {
      reason: "WrongHostname",
      problem: `the certificate covers ${leaf.subjectAltName?.slice(0, 300) ?? "no alternative name"}, but not ${hostname}; correct spec.tls.hostname or the certificate`,
    };
  const { validFromDate, validToDate } = leaf;
  if (validFromDate.getTime() > nowMs)
    return {
      reason: "NotYetValid",
      problem: `the certificate is not valid before ${validFromDate.toISOString()}; check the cluster's clock`,
    };
  if (validToDate.getTime() < nowMs)
    return {
      reason: "Expired",
      problem: `the certificate expired at ${validToDate.toISOString()}; renew it`,
    };
  const certificate = chain.map((link) => link.toString()).join("");
  return {
    pair: { certificate, key: key.export({ type: "pkcs8", format: "pem" }).toString() },
    expiresAt: validToDate,
  };
}

/** Like browsers, ignores the common name. */
export function covers(certificate: string, hostname: string): boolean {
  const options = { subject: "never", partialWildcards: false } as const;
  return new X509Certificate(certificate).checkHost(hostname, options) !== undefined;
}

function parseChain(pem: string): readonly X509Certificate[] {
  if (pem.length > MAX_PEM_LENGTH) return [];
  try {
    return (pem.match(CERTIFICATE) ?? []).map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}

function parseKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey({ key: pem, passphrase: "" });
  } catch {
    return undefined;
  }
}

function isSupported({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean {
  if (type === "rsa") return (details?.modulusLength ?? 0) >= 2048;
  return type === "ec" && ["prime256v1", "secp384r1"].includes(details?.namedCurve ?? "");
}
