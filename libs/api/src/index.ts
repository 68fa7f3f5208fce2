/**
 * The data formats that components exchange: the custom resources, the local API, the CLI's JSON output, and the Kubernetes
 * objects of nodes. The types, the CRDs and the reference pages are generated from their zod schemas.
 */
export * from "./cli-output.ts";
export * from "./cluster-configuration/index.ts";
export * from "./cluster-node/index.ts";
export * from "./gossip-keys.ts";
export * from "./features/feature.ts";
export * from "./features/features.ts";
export * from "./firewall.ts";
export * from "./images/index.ts";
export * from "./local-operations.ts";
export * from "./support.ts";
export * from "./local-api.ts";
export * from "./netboot.ts";
export * from "./node-status.ts";
export * from "./objects/agent-access.ts";
export * from "./objects/agent-policy.ts";
export * from "./objects/audit.ts";
export * from "./objects/base.ts";
export * from "./objects/join-key.ts";
export type { AccessRule, PlainObject } from "./objects/kubernetes-object.ts";
export * from "./objects/names.ts";
export * from "./objects/quantity.ts";
export * from "./objects/replicas.ts";
export * from "./objects/revocation.ts";
export * from "./objects/server-access.ts";
export * from "./objects/use.ts";
export * from "./peer-api.ts";
export * from "./debian-updates.ts";
export * from "./release-upgrade.ts";
export * from "./resources/condition.ts";
export * from "./resources/crd.ts";
export { durationSeconds } from "./resources/duration.ts";
export * from "./resources/resource-definition.ts";
export * from "./resources/structural.ts";
export * from "./addons/load-balancer.ts";
export * from "./addons/names.ts";
export { MAX_OPEN_PORTS } from "@cluster-os/config";
export * from "./alerts.ts";
export * from "./backup/index.ts";
export * from "./monitoring.ts";
export * from "./deprecated.ts";
export { KUBELET_KUBECONFIGS } from "./kubelet.ts";
export { portsWhere } from "./ports.ts";
export { USER_DISABLED_ANNOTATION } from "./users/kubeconfig.ts";
