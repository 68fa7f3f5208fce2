/** Decides what the nodes learn about groups, and what a group's status shows. */
import { isDeepStrictEqual } from "node:util";
import {
  directoriesOf,
  setCondition,
  storageBytes,
  storageSizeText,
  type AccountList,
  type ClusterGroupObject,
  type ClusterGroupStatus,
  type ClusterNodeObject,
  type DirectoryStatus,
  type ListedAccount,
  type ListedGroup,
} from "@cluster-os/api";
import type { Rejection } from "./assign.ts";
import { isUp, summarize } from "./status.ts";

/** storage-agent rounds a quota up by less than this. */
const QUOTA_UNIT = 4 * 2 ** 20;

function membersOf(group: string, accounts: readonly ListedAccount[] = []): string[] {
  return accounts.flatMap(({ name, groups }) => (groups?.includes(group) ? [name] : [])).sort();
}

/** A group keeps its revision while its GID and its members stay the same. */
export function listGroups(
  gids: ReadonlyMap<string, number>,
  { accounts, revision }: Pick<AccountList, "accounts" | "revision">,
  previous: AccountList | undefined,
): ListedGroup[] {
  const groups = [...gids].map(([name, gid]) => {
    const old = previous?.groups?.find((group) => group.name === name && group.gid === gid);
    const isSame = isDeepStrictEqual(membersOf(name, accounts), membersOf(name, previous?.accounts));
    return old && isSame ? old : { name, gid, revision };
  });
  return groups.sort((left, right) => left.gid - right.gid);
}

export interface GroupStatusInput {
  readonly group: ClusterGroupObject;
  readonly list: AccountList;
  readonly rejection: Rejection | undefined;
  readonly nodes: readonly ClusterNodeObject[];
  readonly nowIso: string;
}

export function groupStatus({ group, list, rejection, nodes, nowIso }: GroupStatusInput): ClusterGroupStatus {
  const { name, generation: observedGeneration = 0 } = group.metadata;
  const up = nodes.filter(isUp);
  const listed = list.groups?.find((one) => one.name === name);
  const folder = listed && directoriesOf(up)?.groups?.find((one) => one.name === name);
  const problem = listed ? (problemOnNodes(listed, up) ?? problemOfFolder(group, folder, up)) : rejection;
  const ready = problem
    ? ({ status: "False", ...problem } as const)
    : ({ status: "True", reason: "Applied", message: "" } as const);
  const conditions = group.status?.conditions ?? [];
  return {
    ...(listed && { gid: listed.gid, members: membersOf(name, list.accounts) }),
    ...(folder?.usedBytes !== undefined && {
      directory: `/shared/${name}`,
      usage: storageSizeText(folder.usedBytes),
    }),
    conditions: setCondition(conditions, { type: "Ready", ...ready, observedGeneration }, nowIso),
    observedGeneration,
  };
}

function problemOnNodes(
  { name, revision }: ListedGroup,
  up: readonly ClusterNodeObject[],
): Rejection | undefined {
  if (up.length === 0) return { reason: "Pending", message: "no node is ready" };
  const failures: string[] = [];
  const waiting: string[] = [];
  for (const { metadata, status } of up) {
    const { observedRevision = 0, groups, message } = status?.accounts ?? {};
    const isCurrent = observedRevision >= revision;
    const own = isCurrent ? groups?.problems?.find(({ group }) => group === name) : undefined;
    const failure = own?.message ?? message;
    if (failure !== undefined) failures.push(`${metadata.name}: ${failure}`);
    else if (!isCurrent) waiting.push(metadata.name);
    else if (!groups) waiting.push(`an upgrade of ${metadata.name}`);
  }
  if (failures.length > 0) return { reason: "GroupFailed", message: summarize(failures, "; ") };
  if (waiting.length > 0) return { reason: "Pending", message: `waiting for ${summarize(waiting, ", ")}` };
  return undefined;
}

function problemOfFolder(
  { metadata, spec }: ClusterGroupObject,
  folder: DirectoryStatus | undefined,
  up: readonly ClusterNodeObject[],
): Rejection | undefined {
  const path = `/shared/${metadata.name}`;
  if (folder?.message !== undefined) return { reason: "FolderFailed", message: `${path}: ${folder.message}` };
  if (folder?.usedBytes === undefined) {
    const hasStorage = up.some(({ status }) => (status?.storage?.home?.state ?? "Local") !== "Local");
    return hasStorage ? { reason: "Pending", message: `waiting for ${path}` } : undefined;
  }
  const desired = storageBytes(spec?.quota ?? "0") ?? 0;
  const excess = (folder.quotaBytes ?? 0) - desired;
  const isApplied = desired < QUOTA_UNIT ? excess === 0 : excess >= 0 && excess < QUOTA_UNIT;
  return isApplied ? undefined : { reason: "Pending", message: `waiting for the quota of ${path}` };
}
