import {
  findCondition,
  hasDottedName,
  homeUsageOf,
  isFromSlurmCluster,
  KUBERNETES_NODE_REASONS,
  setCondition,
  storageSizeText,
  userNameOf,
  type ClusterNodeObject,
  type ClusterUserObject,
  type ClusterUserStatus,
  type ListedAccount,
  type ListedGroup,
} from "@cluster-os/api";
import type { Rejection } from "./assign.ts";

export interface StatusInput {
  readonly user: ClusterUserObject;
  /** The user's published account. */
  readonly account: ListedAccount | undefined;
  /** All published groups. */
  readonly groups?: readonly ListedGroup[] | undefined;
  readonly rejection: Rejection | undefined;
  readonly nodes: readonly ClusterNodeObject[];
  readonly nowIso: string;
}

export function userStatus({
  user,
  account,
  groups = [],
  rejection,
  nodes,
  nowIso,
}: StatusInput): ClusterUserStatus {
  const usage = account && homeUsageOf(nodes, userNameOf(user));
  const problem = rejection ?? (account && problemOnNodes(user, account, nodes.filter(isUp), usage));
  const own = groups.filter(({ name }) => account?.groups?.includes(name));
  const observedGeneration = user.metadata.generation ?? 0;
  const disabledGeneration =
    user.spec?.disabled === true ? observedGeneration : user.status?.disabledGeneration;
  const ready = problem
    ? ({ status: "False", ...problem } as const)
    : ({ status: "True", reason: "Applied", message: "" } as const);
  return {
    ...(account && { uid: account.uid }),
    ...(own.length > 0 && { groups: own.map(({ name, gid }) => ({ name, gid })) }),
    ...(usage !== undefined && { homeUsage: storageSizeText(usage) }),
    ...(disabledGeneration !== undefined && { disabledGeneration }),
    conditions: setCondition(
      user.status?.conditions ?? [],
      { type: "Ready", ...ready, observedGeneration },
      nowIso,
    ),
    observedGeneration,
  };
}

/** Whether node-agent reports. A problem of the Kubernetes Node alone does not affect logins. */
export function isUp({ status }: ClusterNodeObject): boolean {
  const ready = findCondition(status?.conditions, "Ready");
  return (
    ready?.status === "True" || Object.values<string>(KUBERNETES_NODE_REASONS).includes(ready?.reason ?? "")
  );
}

function problemOnNodes(
  user: ClusterUserObject,
  account: ListedAccount,
  up: readonly ClusterNodeObject[],
  usage: number | undefined,
): Rejection | undefined {
  if (up.length === 0) return { reason: "Pending", message: "no node is ready" };
  const failures: string[] = [];
  const waiting: string[] = [];
  const unreported: string[] = [];
  for (const { metadata, status } of up) {
    const { observedRevision = 0, problems = [], message } = status?.accounts ?? {};
    const isCurrent = observedRevision >= account.revision;
    const own = isCurrent ? problems.find((problem) => problem.user === account.name) : undefined;
    const failure = own?.message ?? message;
    if (failure !== undefined) failures.push(`${metadata.name}: ${failure}`);
    else if (status?.accounts === undefined) unreported.push(metadata.name);
    else if (!isCurrent) waiting.push(metadata.name);
    else if (hasDottedName(account) && status.accounts.hasDottedNames !== true)
      unreported.push(metadata.name);
  }
  if (failures.length > 0) return { reason: "AccountFailed", message: summarize(failures, "; ") };
  if (waiting.length > 0) return { reason: "Pending", message: `waiting for ${summarize(waiting, ", ")}` };
  // An older node-agent applies SlurmCluster.spec.users without reporting it.
  if (unreported.length > 0 && (!isFromSlurmCluster(user) || account.disabled === true))
    return {
      reason: "Pending",
      message: `waiting for ${summarize(unreported, ", ")}, where node-agent is starting or needs an upgrade`,
    };
  if (account.disabled === true) return { reason: "Disabled", message: "the account is locked" };
  if (usage === undefined && up.some(({ status }) => status?.storage?.home?.state === "Shared"))
    return { reason: "Pending", message: "waiting for the home directory in the shared file system" };
  return undefined;
}

export function summarize(items: readonly string[], separator: string): string {
  return (
    items.toSorted().slice(0, 3).join(separator) + (items.length > 3 ? ` and ${items.length - 3} more` : "")
  );
}
