import type { StorageMember } from "@cluster-os/api";
import { listNames, type PlacementEvent } from "./placement.ts";
import type { PlacementState } from "./state.ts";

/** Describes a change of the state. The notes never contain keys. */
export function eventsBetween(before: PlacementState, after: PlacementState): readonly PlacementEvent[] {
  const events: PlacementEvent[] = [];
  if (before.founder !== undefined && after.founder === undefined)
    events.push(normal("Created", `created the file system ${after.fsid}`));
  const previous = new Map(before.members.map((member) => [member.name, member]));
  const next = new Map(after.members.map((member) => [member.name, member]));
  for (const name of new Set([...previous.keys(), ...next.keys()]))
    events.push(...memberEvents(name, previous.get(name), next.get(name)));
  if (listNames(before.monitors) !== listNames(after.monitors))
    events.push(normal("MonitorsChanged", `the monitors are now on ${listNames(after.monitors)}`));
  return events;
}

function memberEvents(
  name: string,
  before?: StorageMember,
  after?: StorageMember,
): readonly PlacementEvent[] {
  if (after?.state === "revoked" && before?.state !== "revoked")
    return [
      { type: "Warning", reason: "NodeRevoked", note: `deleting the Ceph keys of the revoked node ${name}` },
    ];
  if (before?.osd && !after?.osd) return [normal("NodeRemoved", `${name} no longer stores data`)];
  if (!after?.osd) return [];
  if (after.osd.uuid !== before?.osd?.uuid) return [normal("NodeAdded", `${name} now stores data`)];
  if (after.state === before.state) return [];
  if (after.state === "dead")
    return [
      { type: "Warning", reason: "NodeFailed", note: `${name} is down; other nodes take over its data` },
    ];
  return after.state === "leaving"
    ? [normal("NodeLeaving", `moving the data of ${name} to other nodes`)]
    : [normal("NodeReturned", `${name} is back and keeps its data`)];
}

function normal(reason: string, note: string): PlacementEvent {
  return { type: "Normal", reason, note };
}
