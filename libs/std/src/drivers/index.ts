/** Code with side effects: clocks, randomness, files, timers and logging. Pure cores do not import it. */
export { readArguments } from "./arguments.ts";
export {
  ignoreMissing,
  listDirectory,
  pathExists,
  readFileIfExists,
  readJsonIfValid,
  readTextIfExists,
  writeFileAtomic,
  writeFileIfChanged,
  type WriteOptions,
} from "./files.ts";
export {
  descriptorPath,
  makeDirectoryWithoutLinks,
  O_PATH,
  openDirectoryWithoutLinks,
  openFileWithoutLinks,
  openWithoutLinks,
} from "./no-links.ts";
export { readPackageVersion } from "./package-version.ts";
export { generateSharedTlsKey } from "./self-signed.ts";
export { onShutdown } from "./shutdown.ts";
export { checkStateDirectory } from "./state-directory.ts";
export { systemClock, systemRng } from "./system.ts";
export { delay, waitFor, type WaitOptions } from "./wait.ts";
export { createLogger, type LoggerOptions } from "./winston-logger.ts";
export {
  requestCertificate,
  type CertificateRequest,
  type CertificateSubject,
} from "./certificate-request.ts";
