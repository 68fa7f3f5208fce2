import {
  decodeConfigFile,
  parseConfigFile,
  CONFIG_FILE_PATH,
  type ClusterConfigFile,
} from "@cluster-os/config";

/** Parses the bytes of an installed node's config file. Throws a `ConfigFileError`. */
export function parseInstalledConfig(bytes: Uint8Array): ClusterConfigFile {
  return parseConfigFile(decodeConfigFile(bytes), CONFIG_FILE_PATH);
}
