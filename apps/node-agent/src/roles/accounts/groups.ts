/** Plans the changes to the Unix groups of ClusterGroups. */
import { isDeepStrictEqual } from "node:util";
import type { AccountList } from "@cluster-os/api";
import type { DesiredAccount } from "./desired.ts";
import type { Group, ObservedAccounts } from "./plan.ts";

export type GroupAction = { readonly name: string } & (
  | { readonly kind: "add-group"; readonly gid: number }
  | { readonly kind: "set-members"; readonly members: readonly string[] }
  | { readonly kind: "remove-group" }
);

export interface GroupProblem {
  readonly group: string;
  readonly message: string;
}

export interface GroupPlan {
  readonly actions: readonly GroupAction[];
  readonly problems: readonly GroupProblem[];
}

/** A deleted group stays without members until its name is needed, so that a local `useradd` does not take its GID. */
export function planGroups(
  observed: ObservedAccounts,
  desired: Readonly<NonNullable<AccountList["groups"]>>,
  users: readonly DesiredAccount[],
): GroupPlan {
  const retired = observed.groups.filter((group) => group.isManaged && !desired.some(isSameAs(group)));
  const names = new Set([...desired, ...users].map(({ name }) => name));
  const actions = retired.flatMap(({ name, members }): GroupAction[] => [
    ...setMembers(name, members, []),
    ...(names.has(name) ? [{ kind: "remove-group", name } as const] : []),
  ]);
  const problems: GroupProblem[] = [];
  // A local account with a member's name is a different user.
  const uids = new Map(
    observed.accounts.map(({ name, uid, isManaged }) => [name, isManaged === true && uid]),
  );
  const present = users.filter(({ name, uid }) => uids.get(name) === uid);
  for (const { name, gid } of desired) {
    const found = observed.groups.find((group) => group.isManaged && isSameAs(group)({ name, gid }));
    const message = found ? undefined : conflictOf({ name, gid }, observed.groups);
    if (message !== undefined) {
      problems.push({ group: name, message });
      continue;
    }
    if (!found) actions.push({ kind: "add-group", name, gid });
    const members = present.filter(({ groups }) => groups?.includes(name)).map((user) => user.name);
    actions.push(...setMembers(name, found?.members, members));
  }
  return { actions, problems };
}

export function isSameAs({ name, gid }: Group): (other: Group) => boolean {
  return (other) => other.name === name && other.gid === gid;
}

function setMembers(name: string, actual: Group["members"], members: readonly string[]): GroupAction[] {
  return isDeepStrictEqual(new Set(actual), new Set(members)) ? [] : [{ kind: "set-members", name, members }];
}

function conflictOf({ name, gid }: Group, groups: readonly Group[]): string | undefined {
  if (groups.some((group) => group.name === name && !group.isManaged))
    return `group ${name} already exists as a local group on this node; choose another name, or remove that group`;
  const other = groups.find((group) => group.gid === gid);
  return (
    other && `group ${name}: gid ${gid} belongs to ${other.name} on this node; give that group another gid`
  );
}
