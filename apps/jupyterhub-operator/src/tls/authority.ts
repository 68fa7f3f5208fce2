/** The cluster's CA. Its constraints name no particular node, so it never has to be replaced. */
import {
  createPrivateKey,
  generateKeyPairSync,
  randomBytes,
  X509Certificate,
  type KeyObject,
} from "node:crypto";
import { BlockList, isIPv4 } from "node:net";
import { FRONT_DOOR_HOST, type CertifiedKey } from "@cluster-os/api";
import {
  BasicConstraints,
  ExtendedKeyUsage,
  GeneralName,
  GeneralSubtree,
  GeneralSubtrees,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_nameConstraints,
  id_ce_subjectAltName,
  id_kp_serverAuth,
  KeyUsage,
  KeyUsageFlags,
  NameConstraints,
  SubjectAlternativeName,
} from "@peculiar/asn1-x509";
import { commonName, extension, signCertificate, subjectOf } from "./x509.ts";

export const DAY_MS = 86_400_000;
const LIFE_MS = 90 * DAY_MS;
const RENEW_BEFORE_MS = 30 * DAY_MS;

/** Loopback is for port forwarding. */
const OWN_NAMES: Names = { hosts: [FRONT_DOOR_HOST, "localhost"], addresses: ["127.0.0.1"] };
const PRIVATE_NETWORKS = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "100.64.0.0/10"];
const PERMITTED_NETWORKS = [...PRIVATE_NETWORKS, "127.0.0.1/32", "fc00::/7"];
const CRITICAL = { critical: true };

const privateAddresses = new BlockList();
for (const [address = "", length] of PRIVATE_NETWORKS.map((cidr) => cidr.split("/")))
  privateAddresses.addSubnet(address, Number(length));

export interface Names {
  readonly hosts: readonly string[];
  readonly addresses: readonly string[];
}

/** Clients reject a whole certificate for one address outside the CA's constraints. */
export function isCertifiable(address: string): boolean {
  return isIPv4(address) && privateAddresses.check(address);
}

export function createAuthority(): CertifiedKey {
  // The suffix tells the CAs of two clusters apart in one browser.
  const self = { name: commonName(`Cluster-OS CA ${randomBytes(4).toString("hex")}`), key: newKey() };
  const permitted = generalNames({ hosts: OWN_NAMES.hosts, addresses: PERMITTED_NETWORKS });
  const permittedSubtrees = new GeneralSubtrees(permitted.map((base) => new GeneralSubtree({ base })));
  const certificate = signCertificate({
    subject: self,
    issuer: self,
    // Fixed dates, because the clock of a new cluster without a time source can be wrong.
    notBefore: new Date("2000-01-01T00:00:00Z"),
    notAfter: new Date("2099-12-31T00:00:00Z"),
    extensions: [
      extension(id_ce_basicConstraints, new BasicConstraints({ cA: true, pathLenConstraint: 0 }), CRITICAL),
      extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign), CRITICAL),
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage([id_kp_serverAuth])),
      extension(id_ce_nameConstraints, new NameConstraints({ permittedSubtrees }), CRITICAL),
    ],
  });
  return { certificate, key: toPem(self.key) };
}

export function isAuthority({ certificate, key }: CertifiedKey): boolean {
  try {
    const parsed = new X509Certificate(certificate);
    const privateKey = createPrivateKey(key);
    return parsed.ca && privateKey.asymmetricKeyType === "ec" && parsed.checkPrivateKey(privateKey);
  } catch {
    return false;
  }
}

/** Issues a server certificate with a new key. It is valid from a day ago, for clients whose clocks are behind. */
export function issueCertificate(authority: CertifiedKey, names: Names, nowMs: number): CertifiedKey {
  const key = newKey();
  const certificate = signCertificate({
    subject: { name: commonName(names.hosts[0] ?? "Cluster-OS"), key },
    issuer: { name: subjectOf(authority.certificate), key: createPrivateKey(authority.key) },
    notBefore: new Date(nowMs - DAY_MS),
    notAfter: new Date(nowMs + LIFE_MS),
    extensions: [
      extension(id_ce_basicConstraints, new BasicConstraints({ cA: false }), CRITICAL),
      extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.digitalSignature), CRITICAL),
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage([id_kp_serverAuth])),
      extension(id_ce_subjectAltName, new SubjectAlternativeName(generalNames(names))),
    ],
  });
  return { certificate, key: toPem(key) };
}

/** Returns `current` while it is still usable, or a new certificate. An address that is no longer used is no reason for a new one. */
export function renewCertificate(
  authority: CertifiedKey,
  current: CertifiedKey | undefined,
  addresses: readonly string[],
  nowMs: number,
): CertifiedKey {
  if (current && isCurrent(current, authority, addresses, nowMs)) return current;
  const names = { hosts: OWN_NAMES.hosts, addresses: [...OWN_NAMES.addresses, ...addresses] };
  return issueCertificate(authority, names, nowMs);
}

function isCurrent(
  { certificate, key }: CertifiedKey,
  authority: CertifiedKey,
  addresses: readonly string[],
  nowMs: number,
): boolean {
  try {
    const parsed = new X509Certificate(certificate);
    return (
      parsed.verify(new X509Certificate(authority.certificate).publicKey) &&
      parsed.checkPrivateKey(createPrivateKey(key)) &&
      parsed.validFromDate.getTime() <= nowMs &&
      parsed.validToDate.getTime() - nowMs > RENEW_BEFORE_MS &&
      addresses.every((address) => parsed.checkIP(address) !== undefined)
    );
  } catch {
    return false;
  }
}

function generalNames({ hosts, addresses }: Names): GeneralName[] {
  return [
    ...hosts.map((dNSName) => new GeneralName({ dNSName })),
    ...addresses.map((iPAddress) => new GeneralName({ iPAddress })),
  ];
}

function newKey(): KeyObject {
  return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

function toPem(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}
