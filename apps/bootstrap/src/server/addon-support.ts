import { isDeepStrictEqual } from "node:util";
import { ADDRESS_PLAN_CONFIG_MAP, MANAGED_BY } from "@cluster-os/api";
import { RESOURCES, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import type { NetworkPlan, ServerAddress } from "@cluster-os/kubernetes";
import { isServingRequestOf, kubeletUser, SERVING_SIGNER } from "../addons/serving-request.ts";
import { applyObject } from "./kube.ts";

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
  nodes: readonly ServerAddress[],
): Promise<void> {
  const { items } = await kube.list(REQUESTS, { fieldSelector: `spec.signerName=${SERVING_SIGNER}` });
  for (const request of items.filter(({ status }) => !status?.conditions?.length)) {
    const node = nodes.find(({ nodeName }) => kubeletUser(nodeName) === request.spec.username);
    if (!node || !isServingRequestOf(node, atob(request.spec.request))) continue;
    await kube.replace(
      REQUESTS,
      { ...request, status: { conditions: [APPROVED] } },
      { subresource: "approval" },
    );
  }
}

/** For NetworkPolicies that refer to the cluster's networks. */
export async function publishAddressPlan(kube: KubeClient, plan: NetworkPlan): Promise<void> {
  const data = { ...plan };
  if (isDeepStrictEqual((await kube.find(RESOURCES.configMap, ADDRESS_PLAN_CONFIG_MAP))?.data, data)) return;
  const object: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...ADDRESS_PLAN_CONFIG_MAP, labels: MANAGED_BY },
    data,
  };
  await applyObject(kube, object);
}
