/** Sets this node up as a Kubernetes server or worker, according to its elected role. */
export { JoinCredentials } from "./credentials.ts";
export type {
  BalancerPlacement,
  Distribution,
  EtcdMemberStatus,
  InitServerRequest,
  JoinServerRequest,
  JoinWorkerRequest,
  KubeconfigRequest,
  KubeletAccess,
  KubernetesStatus,
  KubernetesVersions,
  NetworkPlan,
  FailedMember,
  NodePlacement,
  OpenPorts,
  ReadmissionRequest,
  RestoreRequest,
  RestoreSource,
  ServerAddress,
  UpgradeComponent,
} from "./distribution.ts";
export { KubernetesError } from "./errors.ts";
export type { CertificateState } from "./plan/certificates.ts";
export { compareVersions, parseVersion, type KubernetesVersion } from "./plan/versions.ts";
export { NoDistributionError, type DistributionName } from "./plan/choice.ts";
export { upstreamNameservers } from "./plan/nameservers.ts";
export { withNodeDns, type NodeDns } from "./render/corefile.ts";
export { withApiName } from "./render/hosts.ts";
export { scalePodTimeouts, TIMEOUT_SCALE_VARIABLE } from "./render/scale-pod-timeouts.ts";
export { K3S_UNITS } from "./k3s-settings.ts";
export { API_URL, LABELS_OF_SERVERS, PATHS, UNITS } from "./settings.ts";
export * from "./deprecated.ts";
