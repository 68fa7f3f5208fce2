import { isDeepStrictEqual } from "node:util";
import { ADDRESS_PLAN_CONFIG_MAP, MANAGED_BY } from "@cluster-os/api";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import type { NetworkPlan, ServerAddress } from "@cluster-os/kubernetes";
import { isServingRequestOf, kubeletUser } from "../addons/serving-request.ts";
import { applyObject } from "./kube.ts";
import type { ServerWatches } from "./watches.ts";

const REQUESTS = RESOURCES.certificateSigningRequest;
const APPROVED = {
  type: "Approved",
  status: "True",
  reason: "ClusterOsAdmission",
  message: "the name and address match the admission record",
};

/** Approves each kubelet's request for its own name and mesh address. Other requests stay pending. */
export async function approveServingRequests(
  kube: KubeClient,
  { servingRequests }: Pick<ServerWatches, "servingRequests">,
  nodes: () => readonly ServerAddress[],
): Promise<void> {
  const pending = (await servingRequests.list(kube)).filter(({ status }) => !status?.conditions?.length);
  if (pending.length === 0) return;
  const byUser = new Map(nodes().map((node) => [kubeletUser(node.nodeName), node]));
  for (const request of pending) {
    const node = byUser.get(request.spec.username ?? "");
    if (!node || !isServingRequestOf(node, atob(request.spec.request))) continue;
    // The resource version ties the approval to the request that was checked.
    await kube
      .replace(REQUESTS, { ...request, status: { conditions: [APPROVED] } }, { subresource: "approval" })
      .catch(when((error) => error.isConflict || error.isNotFound, undefined));
  }
}

/** Publishes the address plan in a ConfigMap, for NetworkPolicies that refer to the cluster's networks. */
export async function publishAddressPlan(
  kube: KubeClient,
  { addressPlan }: Pick<ServerWatches, "addressPlan">,
  plan: NetworkPlan,
): Promise<void> {
  const data = { ...plan };
  if (isDeepStrictEqual((await addressPlan.find(kube))?.data, data)) return;
  const object: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...ADDRESS_PLAN_CONFIG_MAP, labels: MANAGED_BY },
    data,
  };
  await applyObject(kube, object);
}
