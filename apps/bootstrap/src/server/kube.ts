import {
  BOOTSTRAP_MANAGER,
  ClusterConfiguration,
  ClusterNode,
  type ClusterConfigurationObject,
  type ClusterNodeObject,
} from "@cluster-os/api";
import {
  connectionFromKubeconfig,
  KubeClient,
  resourceOf,
  resourceOfDefinition,
  when,
  type KubeObject,
} from "@cluster-os/kube";
import type { Timeouts } from "@cluster-os/std";

export const FIELD_MANAGER = BOOTSTRAP_MANAGER;

export const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
export const CLUSTER_CONFIGURATIONS = resourceOfDefinition<ClusterConfigurationObject>(ClusterConfiguration);

const OWN_RESOURCES = [CLUSTER_NODES, CLUSTER_CONFIGURATIONS];

/** Opens an API client with the identity in `kubeconfigPath`. Requests time out after 10 s, times the timeout scale. */
export async function openKube(kubeconfigPath: string, timeouts: Timeouts): Promise<KubeClient> {
  return new KubeClient(await connectionFromKubeconfig(kubeconfigPath), {
    userAgent: FIELD_MANAGER,
    timeoutMs: timeouts.ms(10_000),
  });
}

/** Creates an object, or returns false if it already exists. Of several concurrent callers, exactly one creates it. */
export function createOnce(kube: KubeClient, object: KubeObject): Promise<boolean> {
  return kube.create(resourceOf(object, OWN_RESOURCES), { ...object }).then(
    () => true,
    when((error) => error.reason === "AlreadyExists", false),
  );
}

/** Applies an object with server-side apply, which leaves other managers' fields unchanged. */
export async function applyObject(kube: KubeClient, object: KubeObject): Promise<void> {
  await kube.apply(
    resourceOf(object, OWN_RESOURCES),
    { ...object },
    { fieldManager: FIELD_MANAGER, force: true },
  );
}
