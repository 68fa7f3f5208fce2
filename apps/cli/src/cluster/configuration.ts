import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  type ClusterConfigurationSpec,
} from "@cluster-os/api";
import type { KubeObject } from "@cluster-os/kube";
import { unlessConflict } from "@cluster-os/kube/error";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { callApi } from "./api-call.ts";
import type { Context } from "./context.ts";
import type { Host } from "./hosts.ts";

export interface Configuration extends KubeObject {
  readonly spec: ClusterConfigurationSpec;
}

export const CONFIGURATIONS = resourceOfDefinition<Configuration>(ClusterConfiguration);
export const CONFIGURATION = { name: CLUSTER_CONFIGURATION_NAME };

interface Target {
  readonly host: Host;
  readonly context: Context;
}

export function readConfiguration({ host, context }: Target): Promise<Configuration> {
  return callApi(host, context, "read the ClusterConfiguration", (client) =>
    client.get(CONFIGURATIONS, CONFIGURATION),
  );
}

/** Merges the result of `change` into the spec, and returns the new object. After a conflict, it calls `change` again. */
export async function changeConfiguration(
  target: Target,
  change: (spec: ClusterConfigurationSpec) => object,
): Promise<Configuration> {
  const { metadata, spec } = await readConfiguration(target);
  const patch = { metadata: { resourceVersion: metadata.resourceVersion }, spec: change(spec) };
  const changed = await callApi(target.host, target.context, "change the ClusterConfiguration", (client) =>
    unlessConflict(client.patch(CONFIGURATIONS, CONFIGURATION, patch)),
  );
  return changed ?? changeConfiguration(target, change);
}
