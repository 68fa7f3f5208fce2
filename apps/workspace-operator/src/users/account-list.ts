import { isDeepStrictEqual } from "node:util";
import {
  AccountList,
  isFromSlurmCluster,
  PasswordHash,
  type ListedAccount,
  type SlurmUser,
} from "@cluster-os/api";
import type { Assignment, Rejection } from "./assign.ts";
import { listGroups } from "./groups.ts";

/** A Secret holds 1 MiB. The rest is for the groups. */
export const MAX_LIST_BYTES = 1_000_000;

export interface ListInput {
  readonly assignment: Pick<Assignment, "uids" | "owners" | "gids">;
  readonly slurmUsers: readonly SlurmUser[];
  /** Password hashes by login name. */
  readonly passwords: ReadonlyMap<string, string>;
  readonly previous: AccountList | undefined;
  /** The highest revision that a node reports. It is ahead of `previous` after a restore. */
  readonly observedRevision: number;
}

export interface RenderedList {
  readonly list: AccountList;
  /** What could not be published as specified, by login name. */
  readonly problems: ReadonlyMap<string, Rejection>;
}

const INVALID_PASSWORD: Rejection = {
  reason: "InvalidPassword",
  message:
    "the value in the Secret user-passwords is not a bcrypt hash; set it with `cluster-os user passwd`",
};
const TOO_LARGE: Rejection = {
  reason: "TooManyUsers",
  message: "the list of all accounts would exceed 1 MB; remove unused users or SSH keys",
};

/** Renders what the nodes apply. An entry that is invalid or does not fit stays as it was, and affects no other. */
export function renderAccountList(input: ListInput): RenderedList {
  const { assignment, passwords, previous } = input;
  const revision = Math.max(previous?.revision ?? 0, input.observedRevision) + 1;
  const kept = previous?.accounts.filter(({ name }) => assignment.uids.has(name)) ?? [];
  const entries = new Map(kept.map((entry) => [entry.name, entry]));
  const problems = new Map<string, Rejection>();
  let bytes = kept.reduce((sum, entry) => sum + sizeOf(entry), 0);
  for (const [name, uid] of assignment.uids) {
    const old = entries.get(name);
    const passwordHash = PasswordHash.safeParse(passwords.get(name)).data;
    if (passwords.has(name) && passwordHash === undefined) problems.set(name, INVALID_PASSWORD);
    const { data: entry, error } = AccountList.shape.accounts.element.safeParse(
      entryOf({ name, uid, passwordHash, revision }, input),
    );
    if (error) problems.set(name, { reason: "InvalidSpec", message: error.issues[0]?.message ?? "" });
    if (!entry || isDeepStrictEqual({ ...old, revision }, entry)) continue;
    const growth = sizeOf(entry) - (old ? sizeOf(old) : 0);
    // Disabling a user is never rejected.
    if (growth > 0 && bytes + growth > MAX_LIST_BYTES && !(old && entry.disabled === true)) {
      problems.set(name, TOO_LARGE);
      continue;
    }
    bytes += growth;
    entries.set(name, entry);
  }
  const accounts = [...entries.values()].sort((left, right) => left.uid - right.uid);
  const groups = listGroups(assignment.gids, { accounts, revision }, previous);
  const list: AccountList = { version: 1, revision, accounts, ...(groups.length > 0 && { groups }) };
  const isSame = previous !== undefined && isDeepStrictEqual({ ...previous, revision }, list);
  return { list: isSame ? previous : list, problems };
}

function entryOf(base: ListedAccount, { assignment, slurmUsers }: ListInput): ListedAccount {
  const { name, uid, passwordHash, revision } = base;
  const owner = assignment.owners.get(name);
  const isOwn = owner !== undefined && !isFromSlurmCluster(owner);
  const { fullName, sshKeys } = (isOwn ? owner.spec : slurmUsers.find((user) => user.name === name)) ?? {};
  const { admin = false, disabled = false } = owner?.spec ?? {};
  const groups = owner?.spec?.groups?.filter((group) => assignment.gids.has(group)) ?? [];
  return {
    name,
    uid,
    ...(fullName !== undefined && { fullName }),
    ...(sshKeys !== undefined && { sshKeys }),
    ...(admin && { admin }),
    ...(disabled && { disabled }),
    ...(passwordHash !== undefined && { passwordHash }),
    ...(groups.length > 0 && { groups }),
    ...(!isOwn && { isFromSlurmCluster: true }),
    revision,
  };
}

function sizeOf(entry: ListedAccount): number {
  return Buffer.byteLength(JSON.stringify(entry)) + 1;
}
