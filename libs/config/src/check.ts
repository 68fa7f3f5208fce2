import { z } from "zod";
import type { ClusterConfigFile } from "./schema/config-file.ts";
import { decodeConfigFile } from "./encoding.ts";
import { ConfigFileError } from "./error.ts";
import { parseConfigFile } from "./parse.ts";

const HIDDEN = "(hidden)";

/** `cluster-os config check -o json`. */
export const ConfigCheckReport = z.object({
  isValid: z.boolean().describe("Whether the file can be used."),
  problems: z
    .array(
      z.object({
        line: z
          .int()
          .min(1)
          .optional()
          .describe("The line, counted from 1. Absent for a problem of the whole file."),
        message: z.string().describe("What is wrong and how to fix it."),
      }),
    )
    .describe("The problems, in the order of their lines. Empty if the file is valid."),
  config: z
    .looseObject({})
    .optional()
    .describe(
      `The fields of a valid file as they were read, without defaults. \`joinKey\`, passwords and password hashes are shown as \`${HIDDEN}\`, and \`timeoutScale\` as \`patience\`.`,
    ),
});
export type ConfigCheckReport = z.infer<typeof ConfigCheckReport>;

/** Validates a config file. The report contains no secrets. */
export function checkConfigFile(bytes: Uint8Array): ConfigCheckReport {
  try {
    return { isValid: true, problems: [], config: withoutSecrets(parseConfigFile(decodeConfigFile(bytes))) };
  } catch (error) {
    if (error instanceof ConfigFileError) return { isValid: false, problems: [...error.problems] };
    throw error;
  }
}

function withoutSecrets(config: ClusterConfigFile): ClusterConfigFile {
  return {
    ...config,
    ...(config.joinKey !== undefined && { joinKey: HIDDEN }),
    ...(config.wifi?.password !== undefined && { wifi: { ...config.wifi, password: HIDDEN } }),
    ...(config.users && {
      users: config.users.map((user) => ({
        ...user,
        ...(user.password !== undefined && { password: HIDDEN }),
        ...(user.passwordHash !== undefined && { passwordHash: HIDDEN }),
      })),
    }),
  };
}
