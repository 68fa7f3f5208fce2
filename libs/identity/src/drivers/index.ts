export { KeyFileError, loadOrCreateKeys, type NodeKeys } from "./key-files.ts";
export { WireGuardKeyFiles, type AgedKey } from "./next-key.ts";
