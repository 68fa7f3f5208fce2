/** kubeadm's cluster-wide objects that depend on the Kubernetes version. */
import { RESOURCES, when, type KubeClient } from "@cluster-os/kube";
import { parse, stringify } from "yaml";
import { z } from "zod";
import { KubernetesError } from "../../errors.ts";
import { compareVersions } from "../../plan/versions.ts";
import { migratedConfiguration } from "../../render/migrate-configuration.ts";
import { IMAGE_REPOSITORY } from "../../settings.ts";
import { applyObject, openAdminClient } from "../admin-client.ts";
import type { Context } from "../context.ts";
import { timeoutsOf } from "../host/timeouts.ts";

type HostContext = Pick<Context, "host">;

/** The ConfigMap with kubeadm's cluster-wide configuration. */
const CONFIGURATION = { namespace: "kube-system", name: "kubeadm-config" };
const KubeadmConfig = z.object({ data: z.object({ ClusterConfiguration: z.string() }) });
const ClusterConfiguration = z.looseObject({ kubernetesVersion: z.string() });

const KUBE_PROXY = { namespace: "kube-system", name: "kube-proxy" };

const RBAC = "rbac.authorization.k8s.io";
/** Newer versions of kubeadm no longer make the API server's client certificate an administrator's, and create this instead. */
const KUBELET_ACCESS = {
  apiVersion: `${RBAC}/v1`,
  kind: "ClusterRoleBinding",
  metadata: { name: "kubeadm:apiserver-kubelet-client" },
  roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: "system:kubelet-api-admin" },
  subjects: [{ apiGroup: RBAC, kind: "User", name: "kube-apiserver-kubelet-client" }],
} as const;

/** Returns the cluster's target version from kubeadm's ConfigMap. */
export async function clusterVersion({ host }: HostContext, signal: AbortSignal): Promise<string> {
  const api = await openAdminClient(host);
  return ClusterConfiguration.parse(parse(await readClusterConfiguration(api, signal))).kubernetesVersion;
}

/**
 * Migrates the ClusterConfiguration before the new kubeadm reads it. The old kubeadm works without the removed feature gates, but
 * a server then takes a few seconds longer to join.
 */
export async function migrateConfiguration(
  { host }: HostContext,
  version: string,
  signal: AbortSignal,
): Promise<void> {
  const api = await openAdminClient(host);
  const text = migratedConfiguration(await readClusterConfiguration(api, signal), version, timeoutsOf(host));
  if (text !== undefined)
    await api.patch(RESOURCES.configMap, CONFIGURATION, { data: { ClusterConfiguration: text } }, { signal });
}

/**
 * Does to the objects of a snapshot what the upgrades since then did to those of the cluster. Otherwise no node could join, because
 * kubeadm rejects a configuration that is more than one minor version old. The version changes last, so that this can be repeated.
 */
export async function upgradeRestoredObjects(
  context: HostContext,
  version: string,
  signal: AbortSignal,
): Promise<void> {
  if (compareVersions(await clusterVersion(context, signal), version) >= 0) return;
  const api = await openAdminClient(context.host);
  await applyObject(api, KUBELET_ACCESS, signal);
  const image = {
    op: "replace",
    path: "/spec/template/spec/containers/0/image",
    value: `${IMAGE_REPOSITORY}/kube-proxy:${version}`,
  };
  await api
    .patch(RESOURCES.daemonSet, KUBE_PROXY, [image], { type: "json", signal })
    .catch(when((error) => error.isNotFound, undefined));
  await migrateConfiguration(context, version, signal);
  const text = stringify({
    ...ClusterConfiguration.parse(parse(await readClusterConfiguration(api, signal))),
    kubernetesVersion: version,
  });
  await api.patch(RESOURCES.configMap, CONFIGURATION, { data: { ClusterConfiguration: text } }, { signal });
}

async function readClusterConfiguration(api: KubeClient, signal: AbortSignal): Promise<string> {
  const found = await api.find(RESOURCES.configMap, CONFIGURATION, { signal });
  if (found === undefined)
    throw new KubernetesError("the cluster has no ConfigMap kube-system/kubeadm-config");
  return KubeadmConfig.parse(found).data.ClusterConfiguration;
}
