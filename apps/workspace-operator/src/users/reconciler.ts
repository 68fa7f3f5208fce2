import {
  encodeSecretJson,
  formatUidLedger,
  UID_LEDGER_CONFIG_MAP,
  UID_LEDGER_KEY,
  parseUidLedger,
  parseSecretJson,
  StoredAccountList,
  storedAccountList,
  USER_ACCOUNTS_KEY,
  USER_ACCOUNTS_SECRET,
  USER_PASSWORDS_SECRET,
  userNameOf,
  type ClusterGroupObject,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube";
import { rejectNewerFormat, type Clock } from "@cluster-os/std";
import { z } from "zod";
import { renderAccountList } from "./account-list.ts";
import { assignUids } from "./assign.ts";
import { groupStatus } from "./groups.ts";
import { lastSlurmUsers, planSlurmUsers, slurmUsersOf } from "./slurm-users.ts";
import { userStatus } from "./status.ts";
import { inNamespace, UserWriter, type UserWriterOptions } from "./writer.ts";

export interface UserReconcilerOptions extends UserWriterOptions {
  readonly users: () => readonly ClusterUserObject[];
  readonly groups: () => readonly ClusterGroupObject[];
  readonly nodes: () => readonly ClusterNodeObject[];
  readonly slurmCluster: () => SlurmClusterObject | undefined;
  readonly clock: Clock;
}

/**
 * Reconciles all users and groups in one pass. The ledger is read from the API and written at its resourceVersion before anything
 * is published, so neither a stale cache nor a second leader can assign a UID twice.
 */
export async function reconcileUsers(options: UserReconcilerOptions, signal: AbortSignal): Promise<void> {
  const writer = new UserWriter(options, signal);
  const { client, clock } = options;
  const [ledgerMap, accountsSecret, passwordsSecret] = await Promise.all([
    client.find(RESOURCES.configMap, inNamespace(UID_LEDGER_CONFIG_MAP), { signal }),
    writer.findSecret(USER_ACCOUNTS_SECRET),
    writer.findSecret(USER_PASSWORDS_SECRET),
  ]);
  const [users, groups, nodes] = [options.users(), options.groups(), options.nodes()];
  const stored = parseSecretJson(z.unknown(), accountsSecret?.data?.[USER_ACCOUNTS_KEY]);
  rejectNewerFormat(`the Secret ${USER_ACCOUNTS_SECRET}`, stored);
  const previous = StoredAccountList.safeParse(stored).data;
  const entries = slurmUsersOf(options.slurmCluster());
  const slurmUsers = entries ?? lastSlurmUsers(users, previous);
  const reports = new Map(
    nodes.flatMap(({ metadata, status }) =>
      status?.accounts ? [[metadata.name, status.accounts] as const] : [],
    ),
  );
  const ledger = parseUidLedger(ledgerMap?.data?.[UID_LEDGER_KEY] ?? "");
  const assignment = assignUids({ users, groups, slurmUsers, ledger, reports });
  await writer.write(RESOURCES.configMap, UID_LEDGER_CONFIG_MAP, ledgerMap, {
    [UID_LEDGER_KEY]: formatUidLedger(assignment.ledger),
  });

  const { list, problems } = renderAccountList({
    assignment,
    slurmUsers,
    previous,
    passwords: new Map(
      Object.entries(passwordsSecret?.data ?? {}).map(([name, value]) => [name, atob(value).trim()]),
    ),
    observedRevision: Math.max(0, ...[...reports.values()].map((report) => report.observedRevision ?? 0)),
  });
  const removed = (previous?.accounts ?? [])
    .map(({ name }) => name)
    .filter((name) => !assignment.uids.has(name));
  await writer.dropPasswords(passwordsSecret, removed);
  await writer.write(RESOURCES.secret, USER_ACCOUNTS_SECRET, accountsSecret, {
    [USER_ACCOUNTS_KEY]: encodeSecretJson(storedAccountList(list)),
  });

  const nowIso = new Date(clock.wallTime()).toISOString();
  const accounts = new Map(list.accounts.map((account) => [account.name, account]));
  for (const user of users) {
    const name = userNameOf(user);
    const rejected = assignment.rejections.get(user.metadata.name);
    const account = rejected ? undefined : accounts.get(name);
    const rejection = rejected ?? problems.get(name);
    // A ClusterUser whose entry in spec.users is gone has neither, and is deleted below.
    if (account ?? rejection)
      await writer.writeStatus(
        user,
        userStatus({ user, account, groups: list.groups, rejection, nodes, nowIso }),
      );
  }
  for (const group of groups) {
    const rejection = assignment.groupRejections.get(group.metadata.name);
    await writer.writeGroupStatus(group, groupStatus({ group, list, rejection, nodes, nowIso }));
  }
  if (entries) await writer.changeUsers(planSlurmUsers(entries, users));
  await writer.seed(new Set([...assignment.ledger.map(({ name }) => name), ...users.map(userNameOf)]));
}
