import type { ClusterNodeStatus, Condition } from "@cluster-os/api";
import { OWN_CONDITIONS } from "./status.ts";

/** Whether the fields of the stored status that this agent owns equal `wanted`. */
export function isReported(wanted: ClusterNodeStatus, current: ClusterNodeStatus | undefined): boolean {
  if (!current) return false;
  const own = (current.conditions ?? []).filter(({ type }) => OWN_CONDITIONS.includes(type));
  return canonical(wanted) === canonical(withoutLeftovers({ ...current, conditions: own }, wanted));
}

/** Lists the differences for the log: fields by name, conditions by type. */
export function changedFields(
  wanted: ClusterNodeStatus,
  current: ClusterNodeStatus | undefined,
): readonly string[] {
  const { conditions: wantedConditions = [], ...wantedFields } = wanted;
  const { conditions: currentConditions = [], ...kept } = current ?? {};
  const currentFields = withoutLeftovers(kept, wantedFields) as Readonly<Record<string, unknown>>;
  const byType = (conditions: readonly Condition[]): Readonly<Record<string, unknown>> =>
    Object.fromEntries(
      conditions.filter(({ type }) => OWN_CONDITIONS.includes(type)).map((one) => [one.type, one]),
    );
  const after: Readonly<Record<string, unknown>> = { ...wantedFields, ...byType(wantedConditions) };
  const before: Readonly<Record<string, unknown>> = { ...currentFields, ...byType(currentConditions) };
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (name) => canonical(after[name]) !== canonical(before[name]),
  );
}

/**
 * Removes the empty lists that are no longer reported, and the objects that are empty without them. Server-side apply keeps an
 * empty keyed list after its owner has stopped applying it.
 */
function withoutLeftovers(current: unknown, wanted: unknown): unknown {
  if (!isObject(current)) return current;
  const wantedObject = isObject(wanted) ? wanted : {};
  const kept = Object.entries(current)
    .map(([name, value]) => [name, withoutLeftovers(value, wantedObject[name])] as const)
    .filter(([name, value]) => wantedObject[name] !== undefined || !isEmpty(value));
  return Object.fromEntries(kept);
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.keys(value).length === 0;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A canonical text for a value. Fields and lists are sorted, because the API server reorders lists. */
function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).sort().join()}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${fields
    .map(([name, field]) => `${JSON.stringify(name)}:${canonical(field)}`)
    .sort()
    .join()}}`;
}
