/** The fields that a ClusterUser and an entry of SlurmCluster.spec.users have in common. */
import {
  FULL_NAME,
  LOGIN_NAME,
  LOGIN_NAME_RULE,
  MAX_FULL_NAME_LENGTH,
  MAX_SSH_KEY_LENGTH,
  MAX_SSH_KEYS,
  RESERVED_NAME_RULE,
  RESERVED_NAMES,
  RESERVED_PREFIXES,
} from "@cluster-os/config";
import { z } from "zod";
import { matching, withRules, patternString, type Rule } from "../resources/rules.ts";

/** The rules for a login name. `subject` is the CEL expression that holds the name. */
export function nameRules(
  reserved: readonly string[],
  prefixes: readonly string[],
  subject = "self",
): readonly Rule<string>[] {
  const shape = matching(LOGIN_NAME, LOGIN_NAME_RULE);
  return [
    { ...shape, cel: shape.cel.replace("self", subject) },
    {
      cel: [
        `!(${subject} in ${JSON.stringify(reserved)})`,
        ...prefixes.map((prefix) => `!${subject}.startsWith('${prefix}')`),
      ].join(" && "),
      holds: (name) => !reserved.includes(name) && !prefixes.some((prefix) => name.startsWith(prefix)),
      message: RESERVED_NAME_RULE,
    },
  ];
}

export function loginName(reserved: readonly string[], prefixes: readonly string[]): z.ZodString {
  return withRules(z.string().min(1).max(31), nameRules(reserved, prefixes));
}

/** The login name of a ClusterUser. */
export const UserName = loginName(RESERVED_NAMES, RESERVED_PREFIXES);

/** Any name that a managed account can have. */
export const AccountName = z.string().max(31).regex(LOGIN_NAME);

/** The lowest UID that is assigned automatically. */
export const FIRST_UID = 10_000;
export const LAST_UID = 59_999;

/** Lower UIDs belong to system accounts. */
export const LOWEST_UID = 1000;
export const Uid = z.int().min(LOWEST_UID).max(LAST_UID);

export const FullName = patternString(
  FULL_NAME,
  MAX_FULL_NAME_LENGTH,
  "a full name must be one line without colons or commas",
)
  .optional()
  .describe("Full name of the user.");

export const Email: z.ZodString = patternString(
  /^[a-z0-9.!#$%&'*+/=?^_{|}~-]+@[a-z0-9-]+([.][a-z0-9-]+)+$/,
  254,
  "an e-mail address must be in lower case and without accents, for example ada@example.org",
);

const SSH_KEY =
  /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)|sk-ssh-ed25519@openssh\.com|sk-ecdsa-sha2-nistp256@openssh\.com) [A-Za-z0-9+/]{32,}={0,3}( [A-Za-z0-9@._+-]([A-Za-z0-9 @._+-]*[A-Za-z0-9@._+-])?)?$/;

export const SshKeys = z
  .array(
    // A pattern, because a CEL rule on this many long strings exceeds the API server's cost limit.
    z
      .string()
      .max(MAX_SSH_KEY_LENGTH)
      .regex(
        SSH_KEY,
        "an SSH key must be one line as in a .pub file: the type (for example ssh-ed25519), the base64 key and an optional comment, without options",
      ),
  )
  .max(MAX_SSH_KEYS)
  .optional()
  .meta({
    description: "Public keys with which the user may log in on any node.",
    "x-kubernetes-list-type": "set",
  });
