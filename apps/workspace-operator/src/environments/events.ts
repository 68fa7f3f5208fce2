/** The Kubernetes events that follow from a change of the status. */
import {
  environmentVariantOf,
  findCondition,
  type EnvironmentState,
  type SoftwareEnvironmentStatus,
} from "@cluster-os/api";

export interface StatusEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly note: string;
}

export function statusEvents(
  before: SoftwareEnvironmentStatus,
  after: SoftwareEnvironmentStatus,
): StatusEvent[] {
  if (!after.architectures)
    return eventsOf(before, { ...after, reason: findCondition(after.conditions, "Distributed")?.reason });
  return after.architectures.flatMap((variant) =>
    eventsOf(environmentVariantOf(before, variant.architecture) ?? {}, variant).map((event) => ({
      ...event,
      note: `${variant.architecture}: ${event.note}`,
    })),
  );
}

function eventsOf(before: EnvironmentState, after: EnvironmentState): StatusEvent[] {
  const events: StatusEvent[] = [];
  const add = (reason: string, note: string): number => events.push({ type: "Normal", reason, note });
  const idsOf = ({ versions = [] }: EnvironmentState): Set<string> => new Set(versions.map(({ id }) => id));
  const [had, has] = [idsOf(before), idsOf(after)];
  if (after.buildNode !== undefined && after.buildNode !== before.buildNode)
    add("BuildStarted", `Assigned the build to node ${after.buildNode}.`);
  for (const id of has) if (!had.has(id)) add("Built", `Version ${id} is in the shared file system.`);
  if (after.id !== undefined && after.id !== before.id)
    add("DefaultChanged", `The default is now version ${after.id}.`);
  for (const id of had) if (!has.has(id)) add("VersionRemoved", `Removed version ${id}.`);
  return after.message === before.message ? events : [...events, ...warningsOf(after)];
}

function warningsOf({ stage, message = "", reason = "" }: EnvironmentState): StatusEvent[] {
  const isFault = stage === "Failed" || stage === "Retrying" || reason === "MountFailed";
  // The API limits a note to 1024 bytes, and the solver draws trees with multibyte characters.
  const note = Buffer.from(message).toString("utf8", 0, 1000);
  return isFault ? [{ type: "Warning", reason, note }] : [];
}
