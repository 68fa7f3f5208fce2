/** Decides what an import changes. */
import {
  groupLedgerName,
  MAX_USER_GROUPS,
  USER_SOURCE_LABEL,
  USER_SOURCES,
  userNameOf,
  type ClusterUserObject,
} from "@cluster-os/api";
import type { Person } from "./people.ts";

/** All accounts are published in one Secret, which holds 1 MiB. */
const MAX_ACCOUNTS_BYTES = 900 * 1024;
const ACCOUNT_OVERHEAD_BYTES = 200;

export interface ClusterState {
  readonly users: readonly ClusterUserObject[];
  readonly groups: ReadonlySet<string>;
  /** Every name in the UID ledger. */
  readonly usedNames: ReadonlySet<string>;
  readonly withPassword: ReadonlySet<string>;
  readonly withLink: ReadonlySet<string>;
}

export interface Step {
  readonly person: Person;
  readonly existing: ClusterUserObject | undefined;
  /** "restore" adds a removed name again, with its old UID and files. */
  readonly action: "add" | "restore" | "keep";
  readonly joins: readonly string[];
  /** "new", or the reason why the person gets no link. */
  readonly link: "new" | "has a password" | "has a link" | "disabled" | "administrator" | "not imported";
}

export interface Plan {
  readonly steps: readonly Step[];
  readonly newGroups: readonly string[];
  /** Removed users and groups that get their old files back. */
  readonly restored: readonly string[];
  readonly problems: readonly string[];
}

/** Existing users only join groups. `groups` are for everyone. */
export function planImport(people: readonly Person[], groups: readonly string[], state: ClusterState): Plan {
  const steps = people.map((person): Step => {
    const named = state.users.filter((user) => userNameOf(user) === person.name);
    const existing = named.find(({ status }) => status?.uid !== undefined) ?? named[0];
    const joins = [...new Set([...groups, ...person.groups])].filter(
      (group) => !existing?.spec?.groups?.includes(group),
    );
    if (existing) return { person, existing, joins, action: "keep", link: linkFor(existing, state) };
    return {
      person,
      existing,
      joins,
      action: state.usedNames.has(person.name) ? "restore" : "add",
      link: "new",
    };
  });
  const newGroups = [...new Set(steps.flatMap(({ joins }) => joins))].filter(
    (group) => !state.groups.has(group),
  );
  const userNames = new Set([
    ...state.usedNames,
    ...state.users.map(userNameOf),
    ...people.map(({ name }) => name),
  ]);
  const taken = newGroups.filter((group) => userNames.has(group));
  const problems = steps.flatMap((step) => {
    const problem = conflictOf(step, taken, state);
    return problem === undefined ? [] : `row ${step.person.row}: ${problem}`;
  });
  const added = steps.filter(({ existing }) => !existing).map(({ person }) => person);
  const accounts = [...state.users.map(({ spec }) => spec), ...added];
  const bytes = Buffer.byteLength(JSON.stringify(accounts)) + accounts.length * ACCOUNT_OVERHEAD_BYTES;
  if (added.length > 0 && bytes > MAX_ACCOUNTS_BYTES)
    problems.push(`the cluster cannot hold ${accounts.length} users with their keys; remove former users`);
  const restored = [
    ...added.map(({ name }) => name).filter((name) => state.usedNames.has(name)),
    ...newGroups.filter((group) => state.usedNames.has(groupLedgerName(group))),
  ];
  return { steps, newGroups, restored, problems };
}

/** A link gives the account to its holder, so an existing user gets one only to complete an earlier import. */
function linkFor(user: ClusterUserObject, { withPassword, withLink }: ClusterState): Step["link"] {
  if (user.spec?.disabled === true) return "disabled";
  if (withPassword.has(userNameOf(user))) return "has a password";
  if (user.spec?.admin === true) return "administrator";
  if (user.metadata.labels?.[USER_SOURCE_LABEL] !== USER_SOURCES.import) return "not imported";
  return withLink.has(userNameOf(user)) ? "has a link" : "new";
}

function conflictOf(
  { person, existing, joins }: Step,
  taken: readonly string[],
  state: ClusterState,
): string | undefined {
  const { name, fullName = "", email } = person;
  const { fullName: present = "", groups = [] } = existing?.spec ?? {};
  if (!existing && (state.groups.has(name) || state.usedNames.has(groupLedgerName(name))))
    return `a group has or had the name ${name}; choose another user name`;
  if (!isPartOf(fullName, present) && !isPartOf(present, fullName))
    return `the user ${name} exists as "${present}"; choose another user name or, for the same person, write that full name`;
  const owner = state.users.find(({ spec }) => email !== undefined && spec?.email === email);
  if (owner && userNameOf(owner) !== name)
    return `the user ${userNameOf(owner)} has the address ${email}; write that user name, or another address`;
  if (email !== undefined && (existing?.spec?.email ?? email) !== email)
    return `the user ${name} exists with another address; choose another user name or, for the same person, run \`user email\` first`;
  if (groups.length + joins.length > MAX_USER_GROUPS)
    return `${name} would be in more than ${MAX_USER_GROUPS} groups; name fewer`;
  const group = joins.find((joined) => taken.includes(joined));
  return group && `a user has or had the name ${group}; choose another name for the group`;
}

/** Ignores case, accents and the order of words. */
function isPartOf(name: string, longer: string): boolean {
  const words = (text: string): string[] =>
    text
      .toLowerCase()
      .normalize("NFD")
      .replaceAll(/\p{M}/gu, "")
      .match(/\p{L}+/gu) ?? [];
  return words(name).every((word) => words(longer).includes(word));
}
