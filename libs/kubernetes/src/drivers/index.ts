/** The drivers that set up Kubernetes on a real host. */
export type { Command, CommandResult, Host, HttpsRequest, HttpsResponse } from "./host/host.ts";
export { installedDistributions, openDistribution } from "./installed.ts";
export { k3sDistribution } from "./k3s/distribution.ts";
export { kubeadmDistribution } from "./kubeadm/distribution.ts";
export { scaleHostTimeouts } from "./host/scale-host-timeouts.ts";
export { linuxHost } from "./host/linux-host.ts";
export type { DistributionOptions } from "./options.ts";
export { observedHost } from "./host/observed-host.ts";
export * from "./deprecated.ts";
