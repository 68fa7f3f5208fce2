/** The schema of a node's config file, and a parser that accepts what text editors do to YAML and explains every problem. */
export { checkConfigFile, ConfigCheckReport } from "./check.ts";
export { withJoinKey } from "./edit.ts";
export { decodeConfigFile, encodingOf, MAX_CONFIG_FILE_BYTES } from "./encoding.ts";
export { ConfigFileError, type ConfigProblem } from "./error.ts";
export { nearest } from "./nearest.ts";
export { parseConfigFile } from "./parse.ts";
export { MAX_PUBLIC_KEY_BYTES, readPublicKeys, type PublicKeys } from "./public-keys.ts";
export { renderConfigFile, withAccess, type AccessSettings } from "./replace.ts";
export {
  FULL_NAME,
  LOGIN_NAME,
  LOGIN_NAME_RULE,
  MAX_FULL_NAME_LENGTH,
  MAX_SSH_KEY_LENGTH,
  MAX_SSH_KEYS,
  normalizeSshKeys,
  PasswordHash,
  RESERVED_NAME_RULE,
  RESERVED_NAMES,
  RESERVED_PREFIXES,
  SYSTEM_NAMES,
  userPasswordProblem,
} from "./schema/accounts.ts";
export {
  ClusterConfigFile,
  CONFIG_FILE_PATH,
  configFieldNames,
  durationMs,
  fieldMeta,
  FirewallMode,
  UNDONE_NETWORK_PATH,
} from "./schema/config-file.ts";
export type { ConfigInstall } from "./schema/install.ts";
export { isOpenPort, MAX_OPEN_PORTS, OPEN_PORT } from "./schema/open-port.ts";
export { foreignKeyProblem } from "./schema/ssh-keys.ts";
export type { ConfigStaticAddress } from "./schema/static-addresses.ts";
export type { ConfigStaticRoute } from "./schema/static-routes.ts";
export { TIME_ZONE, TIME_ZONE_RULE } from "./schema/time-zone.ts";
export { userKeyProblem, type ConfigUser } from "./schema/users.ts";
export type { ConfigWifi } from "./schema/wifi.ts";
export { describeSyntaxError, foreignContent } from "./syntax.ts";
export { plainSpaces, plainText } from "./typography.ts";
