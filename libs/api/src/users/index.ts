export * from "./cluster-user.ts";
export * from "./feature.ts";
export { AccountName, FIRST_UID, LAST_UID, normalizeSshKeys, UserName } from "./fields.ts";
export * from "./node-status.ts";
export * from "./secrets.ts";
export { foreignKeyProblem } from "../config/ssh-keys.ts";
export { userKeyProblem, type ConfigUser } from "../config/users.ts";
export { Users as SlurmUsers } from "../resources/slurm/user.ts";
