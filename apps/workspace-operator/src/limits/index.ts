import { isDeepStrictEqual } from "node:util";
import { SLURM_CLUSTER_NAME, USER_LIMITS_ANNOTATION } from "@cluster-os/api";
import { feed, RESOURCES, when, type KubeClient, type Resource } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { planLimits, type LimitsStep } from "./plan.ts";

export const QUOTAS: Resource = { ...RESOURCES.pod, kind: "ResourceQuota", plural: "resourcequotas" };
export const LIMIT_RANGES: Resource = { ...RESOURCES.pod, kind: "LimitRange", plural: "limitranges" };

/** Maintains the default limits of users' namespaces. A key is a namespace's name. */
export function addLimitsController(context: WorkspaceContext): void {
  const { client, clusterNodes, slurmClusters, userNamespaces, watch, addController } = context;
  const limits = [QUOTAS, LIMIT_RANGES].map((resource) => watch(resource));
  const controller = addController("user-limits", async (name, signal) => {
    const namespace = userNamespaces.store.get(name);
    if (!namespace) return undefined;
    const steps = planLimits({
      sharing: slurmClusters.store.get(SLURM_CLUSTER_NAME)?.status?.sharing,
      nodes: clusterNodes.store.list().flatMap(({ status }) => status?.capabilities ?? []),
      namespace,
      objects: limits
        .flatMap(({ store }) => store.list())
        .filter(({ metadata }) => metadata.namespace === name),
    });
    for (const step of steps) await execute(client, name, step, signal);
    return undefined;
  });
  feed(userNamespaces, controller);
  for (const informer of limits)
    feed(informer, controller, { map: ({ metadata }) => [metadata.namespace ?? ""] });
  const map = (): readonly string[] => userNamespaces.store.list().map(({ metadata }) => metadata.name);
  feed(slurmClusters, controller, {
    map,
    when: (change) =>
      change.kind !== "updated" || change.object.status?.sharing !== change.previous.status?.sharing,
  });
  feed(clusterNodes, controller, {
    map,
    when: (change) =>
      change.kind !== "updated" ||
      !isDeepStrictEqual(change.object.status?.capabilities, change.previous.status?.capabilities),
  });
}

function execute(client: KubeClient, name: string, step: LimitsStep, signal: AbortSignal): Promise<unknown> {
  if (step.kind === "annotate") {
    const metadata = { annotations: { [USER_LIMITS_ANNOTATION]: step.value } };
    return client.patch(RESOURCES.namespace, { name }, { metadata }, { signal });
  }
  const { kind, object } = step;
  const resource = object.kind === QUOTAS.kind ? QUOTAS : LIMIT_RANGES;
  const preconditions = { resourceVersion: object.metadata.resourceVersion ?? "" };
  const call: Promise<unknown> =
    kind === "delete"
      ? client.delete(resource, object.metadata, { signal, preconditions })
      : kind === "create"
        ? client.create(resource, object, { signal })
        : client.replace(resource, object, { signal });
  // The cache was behind. Its update causes another pass.
  return call.catch(when((error) => error.isConflict || error.isNotFound, undefined));
}
