import { isDeepStrictEqual } from "node:util";
import { findCondition, setCondition, type Condition, type ObservedCondition } from "@cluster-os/api";
import type { CallOptions, KubeClient } from "../client/client.ts";
import type { KubeObject } from "../object.ts";
import type { Resource } from "../resource.ts";

/** An object whose status has conditions. */
export interface ConditionedObject extends KubeObject {
  readonly status?: { readonly conditions?: readonly Condition[] | undefined };
}

export interface ConditionWriteOptions extends CallOptions {
  /** The component that writes. Each condition has its own field manager, `<writer>.<type>`. */
  readonly writer: string;
  /** The current time in RFC 3339 format. */
  readonly nowIso: string;
}

/**
 * Writes one condition of `live` if it has changed, and returns whether it did. It uses server-side apply with a field manager
 * per condition, so the writer needs no knowledge of other conditions, whichever process writes them.
 */
export async function writeCondition<T extends ConditionedObject>(
  client: Pick<KubeClient, "apply">,
  resource: Resource<T>,
  live: NoInfer<T>,
  observed: ObservedCondition,
  { writer, nowIso, ...call }: ConditionWriteOptions,
): Promise<boolean> {
  const before = findCondition(live.status?.conditions, observed.type);
  const conditions = setCondition(before ? [before] : [], observed, nowIso);
  if (isDeepStrictEqual([before], conditions)) return false;
  const { apiVersion, kind, metadata } = live;
  const { name, namespace } = metadata;
  const named = { name, ...(namespace !== undefined && { namespace }) };
  await client.apply<ConditionedObject>(
    resource,
    { apiVersion, kind, metadata: named, status: { conditions } },
    { ...call, fieldManager: `${writer}.${observed.type}`, force: true, subresource: "status" },
  );
  return true;
}
