export { normalizeSshKeys, PasswordHash, userPasswordProblem } from "@cluster-os/config";
export * from "./api-access.ts";
export * from "./cluster-user.ts";
export * from "./feature.ts";
export { AccountName, FIRST_UID, LAST_UID, UserName } from "./fields.ts";
export * from "./kubeconfig.ts";
export * from "./node-status.ts";
export { NO_GROUPS_GID, userPodDefaults } from "./pod-defaults.ts";
export * from "./secrets.ts";
