import {
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_NAMESPACE_LABEL,
  JUPYTERHUB_OPERATOR_NAME,
  MANAGED_BY,
  NAMESPACE,
} from "@cluster-os/api";
import { RESOURCES, when, type AnyObject, type KubeClient } from "@cluster-os/kube";

const RBAC = "rbac.authorization.k8s.io";

/**
 * Creates the namespace jupyterhub, and the operator's permissions in it. Returns false, and changes nothing, if another
 * application created that namespace.
 */
export async function claimNamespace(client: KubeClient, signal: AbortSignal): Promise<boolean> {
  const ensure = async (resource: typeof RESOURCES.namespace, object: AnyObject): Promise<AnyObject> =>
    (await client.find(resource, object.metadata, { signal })) ??
    (await client.create(resource, object, { signal }).catch(when((error) => error.isConflict, undefined))) ??
    client.get(resource, object.metadata, { signal });

  const namespace = await ensure(RESOURCES.namespace, {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: JUPYTERHUB_NAMESPACE, labels: { ...MANAGED_BY, [JUPYTERHUB_NAMESPACE_LABEL]: "true" } },
  });
  if (namespace.metadata.labels?.[JUPYTERHUB_NAMESPACE_LABEL] === undefined) return false;
  await ensure(RESOURCES.roleBinding, {
    apiVersion: `${RBAC}/v1`,
    kind: "RoleBinding",
    metadata: { name: JUPYTERHUB_OPERATOR_NAME, namespace: JUPYTERHUB_NAMESPACE, labels: MANAGED_BY },
    roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: "cluster-os:jupyterhub-release" },
    subjects: [{ kind: "ServiceAccount", name: JUPYTERHUB_OPERATOR_NAME, namespace: NAMESPACE }],
  });
  return true;
}

export const FOREIGN_NAMESPACE = `The namespace ${JUPYTERHUB_NAMESPACE} was not created by Cluster-OS. Delete it, or hand it over with: kubectl label namespace ${JUPYTERHUB_NAMESPACE} ${JUPYTERHUB_NAMESPACE_LABEL}=true`;
