/** Reads a conda environment.yml or a requirements.txt into the request that the builder solves. A node's decisions are exported by `./node`. */
export { MAX_ENVIRONMENT_FILE_BYTES } from "./file/document.ts";
export { PACKAGE_FILE, type LocalFiles, type MissingFile } from "./file/local-files.ts";
export {
  readEnvironmentFile,
  type EnvironmentFileOptions,
  type EnvironmentFileReading,
} from "./file/read.ts";
export type { EnvironmentRequest, PipRequest } from "./file/request.ts";
