import { isDeepStrictEqual } from "node:util";
import type { ApplyOptions, CallOptions, KubeClient } from "../client/client.ts";
import type { KubeObject } from "../object.ts";
import type { Resource } from "../resource.ts";

type Json = unknown;
type Fields = Readonly<Record<string, Json>>;

/**
 * Returns whether a server-side apply of `desired` would leave `live` unchanged: this manager has applied exactly these fields
 * before, and they still have these values. Returns false if `live` has no `metadata.managedFields`.
 *
 * A false negative is possible, because the API may normalize a value, and costs one write. A false positive is not.
 */
export function isApplied<T extends KubeObject>(
  live: KubeObject | undefined,
  desired: T,
  manager: { readonly fieldManager: string; readonly subresource?: string },
): boolean {
  const owned = live?.metadata.managedFields?.find(
    (entry) =>
      entry.manager === manager.fieldManager &&
      entry.operation === "Apply" &&
      entry.subresource === manager.subresource,
  );
  if (live === undefined || owned === undefined) return false;
  // The fields that identify an object have no manager.
  const { apiVersion: _version, kind: _kind, metadata, ...rest } = desired;
  const { name: _name, namespace: _namespace, ...otherMetadata } = metadata;
  const fields = Object.keys(otherMetadata).length > 0 ? { ...rest, metadata: otherMetadata } : rest;
  return isOwnedAndSame(owned.fieldsV1, fields, live);
}

/** Applies `desired` unless {@link isApplied} is true. Returns the resulting object. */
export async function applyIfNeeded<T extends KubeObject>(
  client: KubeClient,
  resource: Resource<T>,
  live: T | undefined,
  desired: NoInfer<T>,
  options: ApplyOptions & CallOptions,
): Promise<T> {
  return live !== undefined && isApplied(live, desired, options)
    ? live
    : client.apply(resource, desired, options);
}

/**
 * Walks the tree of owned fields (FieldsV1 of structured-merge-diff). `f:name` is a field of an object, `k:{...}` is the list
 * entry with these keys, `v:...` is a value in a set, and `.` is the object or entry itself. A field without children is owned
 * as a whole.
 */
function isOwnedAndSame(owned: Json, desired: Json, live: Json): boolean {
  const children = isFields(owned) ? Object.entries(owned).filter(([step]) => step !== ".") : [];
  if (children.length === 0) return isDeepStrictEqual(viaJson(desired), live);
  if (Array.isArray(desired)) return Array.isArray(live) && isSameList(children, desired, live);
  if (!isFields(desired) || !isFields(live)) return false;
  const desiredNames = Object.keys(desired).filter((name) => desired[name] !== undefined);
  if (desiredNames.length !== children.length) return false;
  return children.every(([step, sub]) => {
    const name = step.slice(2);
    return (
      step.startsWith("f:") && Object.hasOwn(desired, name) && isOwnedAndSame(sub, desired[name], live[name])
    );
  });
}

function isSameList(
  children: readonly (readonly [string, Json])[],
  desired: readonly Json[],
  live: readonly Json[],
): boolean {
  if (desired.length !== children.length) return false;
  return children.every(([step, sub]) => {
    if (step.startsWith("v:")) {
      const value: Json = JSON.parse(step.slice(2));
      return desired.includes(value) && live.includes(value);
    }
    if (!step.startsWith("k:")) return false;
    const keys = JSON.parse(step.slice(2)) as Fields;
    const isThis = (entry: Json): boolean =>
      isFields(entry) && Object.entries(keys).every(([name, value]) => isDeepStrictEqual(entry[name], value));
    const desiredEntry = desired.find(isThis);
    return desiredEntry !== undefined && isOwnedAndSame(sub, desiredEntry, live.find(isThis));
  });
}

function isFields(value: Json): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Round-trips a value through JSON, which drops undefined fields. */
function viaJson(value: Json): Json {
  return value === undefined ? undefined : (JSON.parse(JSON.stringify(value)) as Json);
}
