import { z } from "zod";
import {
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
  userPasswordProblem,
} from "./accounts.ts";
import { checkedString, field } from "./field.ts";
import { sshKeyProblem } from "./ssh-keys.ts";

const FullName = z.string().min(1).max(MAX_FULL_NAME_LENGTH).regex(FULL_NAME);

/** One entry of the `users` field of the config file. */
export const ConfigUser = z.strictObject({
  name: checkedString(nameProblem).meta({
    description: "The login name. Required.",
    write:
      "a lowercase letter followed by up to 30 lowercase letters, digits, _, - and inner dots, for example ada.lovelace",
  }),
  fullName: field(
    z.string().refine((text) => FullName.safeParse(text).success),
    "The full name.",
    "one line of at most 128 characters without colons or commas",
  ),
  admin: field(
    z.boolean(),
    "Whether the user may run sudo with their password, and log in as root with their SSH keys. Default: false.",
    "true or false",
  ),
  sshKeys: field(
    z.array(checkedString(userKeyProblem)).max(MAX_SSH_KEYS),
    "The public SSH keys that can log in as this user.",
    `a list of at most ${MAX_SSH_KEYS} public keys, each the whole line from a .pub file`,
  ),
  password: field(
    checkedString(userPasswordProblem),
    "The first password. It stays readable in this file, so change it with `cluster-os user passwd`.",
    "8 to 72 characters in single quotes",
  ),
  passwordHash: field(
    z.string().refine((text) => PasswordHash.safeParse(text).success),
    "A bcrypt hash, instead of `password`.",
    "the output of `mkpasswd --method=bcrypt`, in single quotes",
  ),
});
export type ConfigUser = z.infer<typeof ConfigUser>;

/** The `users` field of the config file. */
export const ConfigUsers = z
  .array(ConfigUser)
  .max(64)
  .superRefine((users, context) => {
    const reject = (path: (string | number)[], message: string): void =>
      context.addIssue({ code: "custom", path, message, params: { isExplained: true } });
    for (const [at, user] of users.entries()) {
      const first = users.findIndex(({ name }) => name === user.name);
      if (first < at)
        reject([at, "name"], `is the same as in entry ${first + 1}; write one entry for each user`);
      if (user.password !== undefined && user.passwordHash !== undefined)
        reject([at, "passwordHash"], "is set together with password; remove one of them");
    }
  });

/** Explains why a line cannot be a user's key, as the end of a sentence about it. */
export function userKeyProblem(key: string): string | undefined {
  const isTooLong = normalizeSshKeys([key]).join().length > MAX_SSH_KEY_LENGTH;
  return (
    sshKeyProblem(key) ?? (isTooLong ? "is too long; create a key with `ssh-keygen -t ed25519`" : undefined)
  );
}

function nameProblem(name: string): string | undefined {
  if (!LOGIN_NAME.test(name)) return `cannot be used: ${LOGIN_NAME_RULE}`;
  const isReserved =
    RESERVED_NAMES.includes(name) || RESERVED_PREFIXES.some((prefix) => name.startsWith(prefix));
  return isReserved ? `cannot be used: ${RESERVED_NAME_RULE}` : undefined;
}
