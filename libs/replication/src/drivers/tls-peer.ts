import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { systemClock } from "@cluster-os/std/drivers";
import type { ReplicaId } from "../manifest.ts";
import { CertificateError, checkCertificate } from "./certificate.ts";
import type { Credentials, TlsTransportOptions } from "./tls-options.ts";

/** Timeout from opening a connection to completing the mutual TLS handshake, in milliseconds. */
export const HANDSHAKE_MS = 5_000;
const DAY_MS = 24 * 3600 * 1000;

/** Identifies the replica at the other end of a connection. Throws CertificateError if the peer is not authorized. */
export function peerOf(
  socket: TLSSocket,
  { caPem }: Credentials,
  remoteAddress: string,
  { replicaOf, addressOf, graceMs = DAY_MS }: TlsTransportOptions,
): ReplicaId {
  const certificate = socket.getPeerX509Certificate();
  if (!certificate) throw new CertificateError("the peer has no certificate");
  const subject = checkCertificate(new X509Certificate(certificate.raw), {
    caPem,
    now: systemClock.wallTime(),
    graceMs,
  });
  const replica = replicaOf(subject);
  const address = replica === undefined ? undefined : addressOf(replica);
  if (replica === undefined || !address)
    throw new CertificateError(`${subject.commonName} is not in the replica set`);
  if (address.host !== remoteAddress) {
    throw new CertificateError(`${replica} came from ${remoteAddress}, not from its own mesh address`);
  }
  return replica;
}
