import type { Logger } from "@cluster-os/std";
import type { ReplicaId } from "../manifest.ts";
import type { CertificateSubject } from "./certificate.ts";

export interface Credentials {
  readonly keyPem: string;
  readonly certificatePem: string;
  /** Whose certificates are believed. */
  readonly caPem: string;
}

export interface TlsTransportOptions {
  readonly self: ReplicaId;
  /** The mesh address and port to listen on, and no other. */
  readonly host: string;
  readonly port: number;
  /** This machine's own, asked for at each connection: it may have been renewed. Undefined while there is none. */
  readonly credentials: () => Credentials | undefined;
  /** Where a replica is reached; undefined for one that is unknown or admitted no longer. */
  readonly addressOf: (replica: ReplicaId) => { readonly host: string; readonly port: number } | undefined;
  /** Which replica a certificate's subject is; undefined for anybody else. */
  readonly replicaOf: (subject: CertificateSubject) => ReplicaId | undefined;
  readonly logger: Logger;
  /**
   * How long a certificate is believed after its end. Who may speak is decided by the mesh within seconds; this only lets replicas
   * go on while nobody renews certificates. Default: a day.
   */
  readonly graceMs?: number;
  /**
   * A connection on which nothing comes back for so long is made anew, in milliseconds. TCP itself would go on with one from before a
   * partition, and try again as seldom as it learned to meanwhile: up to minutes after the network is whole. Default: 3 s.
   */
  readonly silenceMs?: number;
}
