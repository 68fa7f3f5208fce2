/** Code with side effects: clocks, randomness, files, timers and logging. Pure cores do not import it. */
export { readArguments } from "./arguments.ts";
export * from "./files.ts";
export {
  descriptorPath,
  makeDirectoryWithoutLinks,
  openDirectoryWithoutLinks,
  openFileWithoutLinks,
  openWithoutLinks,
} from "./no-links.ts";
export { readPackageVersion } from "./package-version.ts";
export { generateSharedTlsKey } from "./self-signed.ts";
export { onShutdown } from "./shutdown.ts";
export * from "./state-directory.ts";
export * from "./system.ts";
export * from "./wait.ts";
export * from "./winston-logger.ts";
export {
  requestCertificate,
  type CertificateRequest,
  type CertificateSubject,
} from "./certificate-request.ts";
