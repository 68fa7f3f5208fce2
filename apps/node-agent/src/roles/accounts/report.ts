import {
  AccountName,
  FIRST_UID,
  groupLedgerName,
  LAST_UID,
  MAX_REPORTED_ACCOUNTS,
  type AccountsNodeStatus,
} from "@cluster-os/api";
import type { DesiredAccount } from "./desired.ts";
import { isSameAs } from "./groups.ts";
import type { Group, ObservedAccounts } from "./plan.ts";

/** Reports the IDs in use that the cluster may not know, for example after a restore of an older snapshot. */
export function reportIds(
  { accounts, groups }: ObservedAccounts,
  users: readonly DesiredAccount[],
  desiredGroups: readonly Group[] = [],
): Pick<AccountsNodeStatus, "retained" | "localIds"> {
  const desired = new Map(users.map(({ name, uid }) => [name, uid]));
  const managed = accounts.filter(({ isManaged }) => isManaged !== false);
  const managedGroups = groups.filter(({ isManaged }) => isManaged);
  const deletedGroups = managedGroups.filter((group) => !desiredGroups.some(isSameAs(group)));
  // The newest accounts are the most likely to be missing from a snapshot.
  const retained = managed
    .filter(({ name, uid }) => desired.get(name) !== uid && AccountName.safeParse(name).success)
    .map(({ name, uid }) => ({ name, uid }))
    .concat(deletedGroups.map(({ name, gid }) => ({ name: groupLedgerName(name), uid: gid })))
    .sort((left, right) => right.uid - left.uid)
    .slice(0, MAX_REPORTED_ACCOUNTS);
  const managedIds = new Set([...managed.map(({ uid }) => uid), ...managedGroups.map(({ gid }) => gid)]);
  const localIds = [...new Set([...accounts.map(({ uid }) => uid), ...groups.map(({ gid }) => gid)])]
    .filter((id) => id >= FIRST_UID && id <= LAST_UID && !managedIds.has(id))
    .sort((left, right) => left - right)
    .slice(0, MAX_REPORTED_ACCOUNTS);
  return { ...(retained.length > 0 && { retained }), ...(localIds.length > 0 && { localIds }) };
}
