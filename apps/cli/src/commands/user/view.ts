import { findCondition, USER_SOURCE_LABEL, userNameOf, type ClusterUserObject } from "@cluster-os/api";
import { renderTable } from "../../output/table.ts";

/** A user in the output of `cluster-os user -o json`. */
export interface UserView {
  readonly name: string;
  readonly uid?: number | undefined;
  readonly fullName?: string | undefined;
  readonly email?: string | undefined;
  readonly isAdmin: boolean;
  readonly isDisabled: boolean;
  readonly sshKeys: readonly string[];
  readonly homeQuota?: string | undefined;
  readonly homeUsage?: string | undefined;
  readonly source?: string | undefined;
  /** "Ready", or the reason of the Ready condition. */
  readonly state: string;
  readonly message: string;
}

export function viewOf(user: ClusterUserObject): UserView {
  const { metadata, spec = {}, status = {} } = user;
  const ready = findCondition(status.conditions, "Ready");
  const isCurrent = ready !== undefined && (ready.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  const { reason, message } = isCurrent
    ? ready
    : { reason: "Pending", message: "waiting for workspace-operator" };
  return {
    name: userNameOf(user),
    uid: status.uid,
    fullName: spec.fullName,
    ...(spec.email !== undefined && { email: spec.email }),
    isAdmin: spec.admin === true,
    isDisabled: spec.disabled === true,
    sshKeys: spec.sshKeys ?? [],
    homeQuota: spec.homeQuota,
    homeUsage: status.homeUsage,
    source: metadata.labels?.[USER_SOURCE_LABEL],
    state: isCurrent && ready.status === "True" ? "Ready" : reason,
    message,
  };
}

export function renderUsers(users: readonly UserView[]): string {
  const rows = users.map((user) => [
    user.name,
    user.uid?.toString() ?? "",
    user.isAdmin ? "yes" : "no",
    String(user.sshKeys.length),
    user.homeUsage ?? "",
    user.state,
    user.fullName ?? "",
  ]);
  const notes = users
    .filter(({ state }) => state !== "Ready" && state !== "Disabled")
    .map(({ name, message }) => `${name}: ${message}\n`);
  return renderTable(["NAME", "UID", "ADMIN", "KEYS", "HOME", "STATE", "FULL NAME"], rows) + notes.join("");
}
