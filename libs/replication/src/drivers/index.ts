/**
 * The I/O side of replication: the on-disk store, access to the directory, the TLS transport, and the driver that runs the core.
 */
export { openDirectoryStore, type DirectoryStoreOptions } from "./directory-store.ts";
export { DirectoryReader, ReadingError } from "./read-directory.ts";
export {
  NotLeadingError,
  openReplica,
  type Leadership,
  type Replica,
  type ReplicaOptions,
} from "./replica.ts";
export { restoreDirectory, RestoreError, type Owner, type RestoreOptions } from "./restore-directory.ts";
export { DirectoryWatch } from "./watch-directory.ts";
export {
  CertificateError,
  checkCertificate,
  type CertificateCheck,
  type CertificateSubject,
} from "./certificate.ts";
export { openTlsTransport } from "./tls-transport.ts";
export type { Credentials, TlsTransportOptions } from "./tls-options.ts";
export * from "./deprecated.ts";
