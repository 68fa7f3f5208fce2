import { X509Certificate } from "node:crypto";

/** A peer's certificate was rejected. */
export class CertificateError extends Error {
  override readonly name = "CertificateError";
}

export interface CertificateCheck {
  /** The trusted CA certificates, as concatenated PEM. */
  readonly caPem: string;
  /** Unix time in milliseconds. */
  readonly now: number;
  /** How long a certificate is still accepted after it expires, in milliseconds. */
  readonly graceMs: number;
}

export interface CertificateSubject {
  readonly commonName: string;
  readonly organizations: readonly string[];
}

/**
 * Verifies a certificate's issuer and validity period, and returns its subject. The TLS handshake proves that the peer has the
 * key. Key usage is not checked, because node-agent has client certificates and each side here is both client and server.
 */
export function checkCertificate(certificate: X509Certificate, check: CertificateCheck): CertificateSubject {
  const authorities = parseAll(check.caPem);
  const isIssued = authorities.some(
    (authority) =>
      authority.ca && certificate.checkIssued(authority) && certificate.verify(authority.publicKey),
  );
  if (!isIssued) throw new CertificateError("the certificate is not signed by a trusted CA");
  if (check.now < certificate.validFromDate.getTime())
    throw new CertificateError("the certificate is not valid yet");
  if (check.now > certificate.validToDate.getTime() + check.graceMs) {
    throw new CertificateError(`the certificate expired ${certificate.validTo}`);
  }
  const { CN, O } = certificate.toLegacyObject().subject as Readonly<Record<string, string | string[]>>;
  if (typeof CN !== "string") throw new CertificateError("the certificate has no common name");
  return { commonName: CN, organizations: O === undefined ? [] : [O].flat() };
}

function parseAll(pem: string): readonly X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}
