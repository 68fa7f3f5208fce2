import { isDeepStrictEqual } from "node:util";
import { findCondition, userNameOf, type ClusterGroupObject, type ClusterUserObject } from "@cluster-os/api";
import { renderTable } from "../../output/table.ts";

/** A group in the output of `cluster-os group -o json`. */
export interface GroupView {
  readonly name: string;
  readonly gid?: number | undefined;
  readonly members: readonly string[];
  readonly directory?: string | undefined;
  readonly quota?: string | undefined;
  readonly usage?: string | undefined;
  /** "Ready", or the reason of the Ready condition. */
  readonly state: string;
  readonly message: string;
}

export function viewOf(group: ClusterGroupObject, users: readonly ClusterUserObject[]): GroupView {
  const { metadata, spec = {}, status = {} } = group;
  const members = users.filter((user) => user.spec?.groups?.includes(metadata.name));
  const withAccount = members.filter((user) => user.status?.uid !== undefined).map(userNameOf);
  const ready = findCondition(status.conditions, "Ready");
  // A change of members does not change the group's generation.
  const isCurrent =
    ready !== undefined &&
    (ready.observedGeneration ?? 0) >= (metadata.generation ?? 0) &&
    (status.gid === undefined || isDeepStrictEqual(new Set(status.members), new Set(withAccount)));
  const { reason, message } = isCurrent
    ? ready
    : { reason: "Pending", message: "waiting for workspace-operator" };
  return {
    name: metadata.name,
    gid: status.gid,
    members: members.map(userNameOf).sort(),
    directory: status.directory,
    quota: spec.quota,
    usage: status.usage,
    state: isCurrent && ready.status === "True" ? "Ready" : reason,
    message,
  };
}

export function renderGroups(groups: readonly GroupView[]): string {
  const rows = groups.map(({ name, gid, directory = "", usage = "", quota = "", state, members }) => [
    ...[name, gid?.toString() ?? "", directory, usage, quota, state],
    members.join(", "),
  ]);
  const notes = groups.flatMap(({ name, state, message, directory }) => {
    if (state !== "Ready") return `${name}: ${message}\n`;
    return directory === undefined ? `${name}: gets its folder once the cluster has shared storage\n` : [];
  });
  const head = ["NAME", "GID", "FOLDER", "USED", "QUOTA", "STATE", "MEMBERS"];
  return (renderTable(head, rows) + notes.join("")).trimEnd();
}
