/** The certificate request for a kubelet's HTTPS port: how a node writes it, and how the leader checks it. */
import { createPublicKey, sign, type KeyObject } from "node:crypto";
import type { ServerAddress } from "@cluster-os/kubernetes";
import { Attributes, CertificationRequest, CertificationRequestInfo } from "@peculiar/asn1-csr";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";

export const SERVING_SIGNER = "kubernetes.io/kubelet-serving";

const ORGANIZATION = "2.5.4.10";
const COMMON_NAME = "2.5.4.3";
const EXTENSION_REQUEST = "1.2.840.113549.1.9.14";
const RSA_WITH_SHA256 = { algorithm: "1.2.840.113549.1.1.11", parameters: null };
const ECDSA_WITH_SHA256 = { algorithm: "1.2.840.10045.4.3.2" };

export function kubeletUser(nodeName: string): string {
  return `system:node:${nodeName}`;
}

/** PKCS#10 in PEM. */
export function servingRequest(node: ServerAddress, key: KeyObject): string {
  const publicKey = createPublicKey(key).export({ type: "spki", format: "der" });
  const info = requestInfo(node, AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo));
  const signature = sign("sha256", Buffer.from(AsnConvert.serialize(info)), key);
  return toPem({
    certificationRequestInfo: info,
    signatureAlgorithm: new x509.AlgorithmIdentifier(
      key.asymmetricKeyType === "rsa" ? RSA_WITH_SHA256 : ECDSA_WITH_SHA256,
    ),
    signature: new Uint8Array(signature).buffer,
  });
}

/**
 * Whether `pem` is exactly what {@link servingRequest} writes for this node. With any other name or address in its
 * certificate, a node could pose as an API server. Kubernetes checks the signature.
 */
export function isServingRequestOf(node: ServerAddress, pem: string): boolean {
  try {
    const der = Buffer.from(pem.replaceAll(/-----[A-Z ]+-----/g, ""), "base64");
    const {
      certificationRequestInfo: info,
      signatureAlgorithm,
      signature,
    } = AsnConvert.parse(der, CertificationRequest);
    return (
      pem ===
      toPem({
        certificationRequestInfo: requestInfo(node, info.subjectPKInfo),
        signatureAlgorithm,
        signature,
      })
    );
  } catch {
    return false;
  }
}

function requestInfo(
  { nodeName, address }: ServerAddress,
  subjectPKInfo: x509.SubjectPublicKeyInfo,
): CertificationRequestInfo {
  const names = new x509.SubjectAlternativeName([
    new x509.GeneralName({ dNSName: nodeName }),
    new x509.GeneralName({ iPAddress: address }),
  ]);
  const extension = new x509.Extension({
    extnID: x509.id_ce_subjectAltName,
    extnValue: new OctetString(AsnConvert.serialize(names)),
  });
  const values = [AsnConvert.serialize(new x509.Extensions([extension]))];
  return new CertificationRequestInfo({
    subject: new x509.Name([
      namePart(ORGANIZATION, "system:nodes"),
      namePart(COMMON_NAME, kubeletUser(nodeName)),
    ]),
    subjectPKInfo,
    attributes: new Attributes([new x509.Attribute({ type: EXTENSION_REQUEST, values })]),
  });
}

function namePart(type: string, utf8String: string): x509.RelativeDistinguishedName {
  const value = new x509.AttributeValue({ utf8String });
  return new x509.RelativeDistinguishedName([new x509.AttributeTypeAndValue({ type, value })]);
}

function toPem(request: Partial<CertificationRequest>): string {
  const base64 = Buffer.from(AsnConvert.serialize(new CertificationRequest(request))).toString("base64");
  return `-----BEGIN CERTIFICATE REQUEST-----\n${base64.replaceAll(/.{1,64}/g, "$&\n")}-----END CERTIFICATE REQUEST-----\n`;
}
