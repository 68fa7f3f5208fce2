import { generateKeyPairSync, sign, type KeyObject } from "node:crypto";
import { bitString, element, objectIdentifier, sequence, set, smallInteger, utf8String } from "./der.ts";

const ORGANIZATION = "2.5.4.10";
const COMMON_NAME = "2.5.4.3";
const ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";

/** The subject of a client certificate. Kubernetes treats the organizations as the user's groups. */
export interface CertificateSubject {
  readonly commonName: string;
  readonly organizations: readonly string[];
}

/** A new private key and its certificate signing request. The key never leaves this process's memory. */
export interface CertificateRequest {
  readonly keyPem: string;
  readonly csrPem: string;
}

/** Generates an ECDSA P-256 key and a PKCS#10 request (RFC 2986) for the subject. */
export function requestCertificate(subject: CertificateSubject): CertificateRequest {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return {
    keyPem: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    csrPem: renderRequest(subject, publicKey, privateKey),
  };
}

function renderRequest(subject: CertificateSubject, publicKey: KeyObject, privateKey: KeyObject): string {
  const info = sequence(
    smallInteger(0),
    sequence(
      ...subject.organizations.map((name) => nameOf(ORGANIZATION, name)),
      nameOf(COMMON_NAME, subject.commonName),
    ),
    publicKey.export({ type: "spki", format: "der" }),
    // Empty attributes [0]. The signer of client certificates would ignore alternative names.
    element(0xa0),
  );
  const signature = sign("sha256", info, { key: privateKey, dsaEncoding: "der" });
  const request = sequence(info, sequence(objectIdentifier(ECDSA_WITH_SHA256)), bitString(signature));
  return pem("CERTIFICATE REQUEST", request);
}

function nameOf(type: string, value: string): Uint8Array {
  return set(sequence(objectIdentifier(type), utf8String(value)));
}

function pem(label: string, bytes: Uint8Array): string {
  const lines =
    Buffer.from(bytes)
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ""].join("\n");
}
