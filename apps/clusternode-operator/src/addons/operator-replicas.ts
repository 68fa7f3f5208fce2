import { NAMESPACE, operatorReplicasOf } from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube";
import type { AddonController } from "./context.ts";

/** Scales the operators as nodes join and leave. One that an administrator has scaled to zero stays stopped. */
export const operatorReplicas: AddonController = ({ client, nodes, watch }) => {
  const deployments = watch({ resource: RESOURCES.deployment, selection: { namespace: NAMESPACE } });
  return async (signal) => {
    for (const { metadata, spec } of deployments.list()) {
      const replicas = operatorReplicasOf({ metadata }, nodes().length);
      const present = (spec as { readonly replicas?: number } | undefined)?.replicas;
      if (replicas !== undefined && present !== 0 && present !== replicas)
        await client.patch(
          RESOURCES.deployment,
          metadata,
          { spec: { replicas } },
          { subresource: "scale", signal },
        );
    }
  };
};
