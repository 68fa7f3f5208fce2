import type { Logger } from "@cluster-os/std";
import type { ReplicaId } from "../manifest.ts";
import type { CertificateSubject } from "./certificate.ts";

export interface Credentials {
  readonly keyPem: string;
  readonly certificatePem: string;
  /** The trusted CA certificates. */
  readonly caPem: string;
}

export interface TlsTransportOptions {
  readonly self: ReplicaId;
  /** The mesh address and port. The transport listens on no other address. */
  readonly host: string;
  readonly port: number;
  /** Returns this node's credentials, or undefined if it has none yet. Called for each connection, to pick up renewals. */
  readonly credentials: () => Credentials | undefined;
  /** Returns a replica's address, or undefined if the replica is unknown or no longer admitted. */
  readonly addressOf: (replica: ReplicaId) => { readonly host: string; readonly port: number } | undefined;
  /** Maps a certificate subject to a replica. Returns undefined for any other subject. */
  readonly replicaOf: (subject: CertificateSubject) => ReplicaId | undefined;
  readonly logger: Logger;
  /**
   * How long a certificate is still accepted after it expires. The mesh revokes access within seconds regardless, so this only
   * keeps replication running while certificates cannot be renewed. Default: one day.
   */
  readonly graceMs?: number;
  /**
   * Reconnects if no acknowledgement arrives within this many milliseconds. TCP would keep a connection from before a partition
   * and retransmit with its accumulated back-off, up to minutes after the network has healed. Default: 3 s.
   */
  readonly silenceMs?: number;
}
