/** The Secrets about users, all in the namespace cluster-os. */
import { PasswordHash } from "@cluster-os/config";
import { z } from "zod";
import { AccountName, FullName, SshKeys, Uid, UserName } from "./fields.ts";
import { GroupReference } from "./group-fields.ts";

/** Holds one password hash for each user who has a password. The key is the login name. */
export const USER_PASSWORDS_SECRET = "user-passwords";

/** workspace-operator writes it, and every node applies it. Its value is an {@link AccountList} in JSON. */
export const USER_ACCOUNTS_SECRET = "user-accounts";
export const USER_ACCOUNTS_KEY = "accounts.json";

/** bootstrap creates it once, and workspace-operator empties it. Its value is a {@link UserSeed} in JSON. */
export const USER_SEED_SECRET = "user-seed";
export const USER_SEED_KEY = "users.json";

/** The bcrypt cost of new hashes. */
export const PASSWORD_COST = 10;

const ListedAccount = z.object({
  name: AccountName,
  uid: Uid,
  fullName: FullName,
  sshKeys: SshKeys,
  admin: z.boolean().optional(),
  disabled: z.boolean().optional(),
  passwordHash: PasswordHash.optional(),
  groups: z.array(GroupReference).optional(),
  /** Whether the account follows an entry of SlurmCluster.spec.users. */
  isFromSlurmCluster: z.boolean().optional(),
  /** The revision of the list in which this entry last changed. */
  revision: z.int().min(0),
});
export type ListedAccount = z.output<typeof ListedAccount>;

const ListedGroup = z.object({
  name: GroupReference,
  gid: Uid,
  /** The revision of the list in which this group or its members last changed. */
  revision: z.int().min(0),
});
export type ListedGroup = z.output<typeof ListedGroup>;

/** All accounts of the cluster. A node locks the managed accounts that are not listed. */
export const AccountList = z.object({
  version: z.literal(1),
  revision: z.int().min(0),
  accounts: z.array(ListedAccount),
  groups: z.array(ListedGroup).optional(),
});
export type AccountList = z.output<typeof AccountList>;

export const UserSeed = z.array(
  z.object({
    name: UserName,
    fullName: FullName,
    sshKeys: SshKeys,
    admin: z.boolean().optional(),
    passwordHash: PasswordHash.optional(),
  }),
);
export type UserSeed = z.output<typeof UserSeed>;

/** Parses a Secret's value, which is JSON in base64. Returns undefined if it is absent or invalid. */
export function parseSecretJson<T>(schema: z.ZodType<T>, base64: string | undefined): T | undefined {
  try {
    return schema.safeParse(JSON.parse(Buffer.from(base64 ?? "", "base64").toString("utf8"))).data;
  } catch {
    return undefined;
  }
}

export function encodeSecretJson(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString("base64");
}
