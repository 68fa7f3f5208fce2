import { Timeouts } from "@cluster-os/std";
import type { KubeadmServerCredentials } from "../credentials.ts";
import type { NetworkPlan, BasePlacement } from "../distribution.ts";
import { CA_LIFE_MS, CERTIFICATE_LIFE_MS } from "../plan/certificates.ts";
import {
  API_NAME,
  API_SERVER_PORT,
  BALANCER_PORT,
  CLUSTER_DOMAIN,
  CRI_SOCKET,
  IMAGE_REPOSITORY,
  PATHS,
  etcdOptions,
} from "../settings.ts";
import {
  apiServerArgs,
  controllerManagerArgs,
  duration,
  isVerySlow,
  leaderElectionArgs,
} from "./controllers.ts";
import { yamlDocuments } from "./document.ts";
import { featureGates } from "./feature-gates.ts";
import { GRACEFUL_SHUTDOWN, kubeletSettings } from "./kubelet.ts";
import { dnsAddress } from "./networks.ts";

export const KUBEADM_API = "kubeadm.k8s.io/v1beta4";

/**
 * Renders the configuration of `kubeadm init`. `version` is the Kubernetes version, for example "v1.34.4". `token` only stops
 * kubeadm from generating one that lasts a day. It expires before init finishes, and each join gets its own token. `timeouts` apply
 * to the whole cluster.
 */
export function renderInitConfiguration(
  version: string,
  placement: BasePlacement,
  token: string,
  timeouts = Timeouts.DEFAULT,
  certificateLifeMs = CERTIFICATE_LIFE_MS,
): string {
  return yamlDocuments(
    {
      apiVersion: KUBEADM_API,
      kind: "InitConfiguration",
      bootstrapTokens: [
        {
          token,
          ttl: "1s",
          usages: ["signing", "authentication"],
          groups: ["system:bootstrappers:kubeadm:default-node-token"],
        },
      ],
      localAPIEndpoint: localApiEndpoint(placement),
      // The cluster DNS has its own manifests, the join command is unused, and the kubelet is finalized earlier.
      skipPhases: ["addon/coredns", "show-join-command", "kubelet-finalize"],
      nodeRegistration: nodeRegistration(placement, timeouts),
      patches: { directory: PATHS.patches },
      timeouts: kubeadmTimeouts(timeouts),
    },
    { ...clusterConfiguration(version, placement.addressPlan, timeouts), ...validity(certificateLifeMs) },
    kubeletConfiguration(placement.addressPlan, timeouts),
    kubeProxyConfiguration(placement.addressPlan, timeouts),
  );
}

/** Configuration of `kubeadm join`. `discoveryPath` is a kubeconfig file from {@link renderDiscoveryKubeconfig}. */
export function renderJoinConfiguration(
  placement: BasePlacement,
  token: string,
  discoveryPath: string,
  server?: KubeadmServerCredentials,
  timeouts = Timeouts.DEFAULT,
): string {
  return yamlDocuments({
    apiVersion: KUBEADM_API,
    kind: "JoinConfiguration",
    // Use file discovery instead of token discovery. The CA came with the encrypted credentials, so the join needs no lookup and
    // does not wait for a new token's signature to appear in the cluster-info ConfigMap.
    discovery: { file: { kubeConfigPath: discoveryPath }, tlsBootstrapToken: token },
    nodeRegistration: nodeRegistration(placement, timeouts),
    patches: { directory: PATHS.patches },
    timeouts: kubeadmTimeouts(timeouts),
    ...(server && {
      controlPlane: { localAPIEndpoint: localApiEndpoint(placement), certificateKey: server.certificateKey },
    }),
  });
}

/** Configuration of `kubeadm init phase upload-certs`, which keeps the key of the certificates off the command line. */
export function renderUploadCertsConfiguration(
  version: string,
  placement: BasePlacement,
  certificateKey: string,
): string {
  return yamlDocuments(
    {
      apiVersion: KUBEADM_API,
      kind: "InitConfiguration",
      certificateKey,
      localAPIEndpoint: localApiEndpoint(placement),
      nodeRegistration: nodeRegistration(placement),
    },
    clusterConfiguration(version, placement.addressPlan),
  );
}

/**
 * Renders the configuration of `kubeadm init phase etcd local` for a joining node. Its member joins `cluster`, which has the
 * format of etcd's --initial-cluster, instead of starting a new one.
 */
export function renderEtcdConfiguration(
  version: string,
  placement: BasePlacement,
  cluster: string,
  timeouts = Timeouts.DEFAULT,
): string {
  return yamlDocuments(
    {
      apiVersion: KUBEADM_API,
      kind: "InitConfiguration",
      localAPIEndpoint: localApiEndpoint(placement),
      nodeRegistration: nodeRegistration(placement),
      patches: { directory: PATHS.patches },
    },
    clusterConfiguration(version, placement.addressPlan, timeouts, {
      "initial-cluster": cluster,
      "initial-cluster-state": "existing",
    }),
  );
}

/** Renders the configuration of `kubeadm certs renew`. The new certificates are valid for `certificateLifeMs`. */
export function renderRenewalConfiguration(
  version: string,
  placement: BasePlacement,
  certificateLifeMs: number,
): string {
  return yamlDocuments(
    {
      apiVersion: KUBEADM_API,
      kind: "InitConfiguration",
      localAPIEndpoint: localApiEndpoint(placement),
      nodeRegistration: nodeRegistration(placement),
    },
    { ...clusterConfiguration(version, placement.addressPlan), ...validity(certificateLifeMs) },
  );
}

/** Sets the certificate lifetime if it differs from kubeadm's default of one year. */
function validity(certificateLifeMs: number): object {
  if (certificateLifeMs === CERTIFICATE_LIFE_MS) return {};
  return { certificateValidityPeriod: duration(certificateLifeMs / 1000) };
}

/** Configuration of `kubeadm kubeconfig user`. */
export function renderClusterConfiguration(version: string, plan: NetworkPlan): string {
  return yamlDocuments(clusterConfiguration(version, plan));
}

/** Long enough for a loaded node with a slow disk, and short enough that an operation finishes within three minutes. */
const TIMEOUTS_S = {
  controlPlaneComponentHealthCheck: 120,
  kubeletHealthCheck: 60,
  kubernetesAPICall: 60,
  etcdAPICall: 60,
  tlsBootstrap: 60,
  discovery: 30,
};

/** Returns kubeadm's timeouts and those in `more` (in seconds), multiplied by the timeout scale. */
export function kubeadmTimeouts(timeouts: Timeouts, more: Readonly<Record<string, number>> = {}): object {
  return Object.fromEntries(
    Object.entries({ ...TIMEOUTS_S, ...more }).map(([name, seconds]) => [
      name,
      duration(timeouts.seconds(seconds)),
    ]),
  );
}

function localApiEndpoint(placement: BasePlacement): object {
  return { advertiseAddress: placement.meshAddress, bindPort: API_SERVER_PORT };
}

/** cAdvisor's default interval for reading container usage, in seconds. This is most of an idle kubelet's work. */
const HOUSEKEEPING_S = 10;

function nodeRegistration(placement: BasePlacement, timeouts = Timeouts.DEFAULT): object {
  return {
    name: placement.nodeName,
    criSocket: CRI_SOCKET,
    imagePullPolicy: "Never",
    // kubeadm requires two CPUs for a server. One works, although more slowly, and there may be no other node.
    ignorePreflightErrors: ["NumCPU"],
    // Servers also run workloads, because a three-node cluster has no other nodes.
    taints: [],
    kubeletExtraArgs: args({
      "node-ip": placement.meshAddress,
      "node-labels": `cluster-os.dev/index=${placement.index}`,
      ...(timeouts.scale > 1 && { "housekeeping-interval": duration(timeouts.seconds(HOUSEKEEPING_S)) }),
    }),
  };
}

/** Returns the cluster-wide settings. Per-node settings go into patches. */
function clusterConfiguration(
  version: string,
  plan: NetworkPlan,
  timeouts = Timeouts.DEFAULT,
  etcdArgs: Readonly<Record<string, string>> = {},
): object {
  return {
    apiVersion: KUBEADM_API,
    kind: "ClusterConfiguration",
    clusterName: "cluster-os",
    kubernetesVersion: version,
    controlPlaneEndpoint: `${API_NAME}:${BALANCER_PORT}`,
    imageRepository: IMAGE_REPOSITORY,
    encryptionAlgorithm: "ECDSA-P256",
    caCertificateValidityPeriod: duration(CA_LIFE_MS / 1000),
    featureGates: featureGates(version),
    networking: { podSubnet: plan.pods, serviceSubnet: plan.services, dnsDomain: CLUSTER_DOMAIN },
    apiServer: {
      extraArgs: args({ "encryption-provider-config": PATHS.secretsEncryption, ...apiServerArgs(timeouts) }),
    },
    controllerManager: {
      extraArgs: args(controllerManagerArgs(timeouts)),
    },
    scheduler: { extraArgs: args(leaderElectionArgs(timeouts)) },
    etcd: {
      local: {
        dataDir: PATHS.etcdDirectory,
        extraArgs: args({ ...etcdOptions(timeouts), ...watchProgressArgs(timeouts), ...etcdArgs }),
      },
    },
  };
}

/**
 * Scales kubeadm's 5 s between etcd's progress reports, which go to each of the API server's roughly 70 watches. They must stay more
 * frequent than the compaction, which runs every five minutes.
 */
function watchProgressArgs(timeouts: Timeouts): Readonly<Record<string, string>> {
  if (timeouts.scale === 1) return {};
  return { "watch-progress-notify-interval": duration(Math.min(timeouts.seconds(5), 120)) };
}

function kubeletConfiguration(plan: NetworkPlan, timeouts: Timeouts): object {
  return {
    ...kubeletSettings(timeouts),
    ...GRACEFUL_SHUTDOWN,
    cgroupDriver: "systemd",
    clusterDNS: [dnsAddress(plan)],
    clusterDomain: CLUSTER_DOMAIN,
    rotateCertificates: true,
  };
}

function kubeProxyConfiguration(plan: NetworkPlan, timeouts: Timeouts): object {
  return {
    apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
    kind: "KubeProxyConfiguration",
    mode: "iptables",
    // Each check for flushed rules starts iptables. A failed update is also retried after this time, so it is not fully scaled.
    ...(isVerySlow(timeouts) && { iptables: { syncPeriod: duration(120) } }),
    clusterCIDR: plan.pods,
    healthzBindAddress: "127.0.0.1:10256",
    metricsBindAddress: "127.0.0.1:10249",
    // Serve node ports only on the node IP, which is the mesh address. `openPorts` declares the ones for users.
    nodePortAddresses: ["primary"],
    // Keep the kernel's limits. They belong to the host, and cannot be set in a container.
    conntrack: { maxPerCore: 0, min: 0 },
  };
}

function args(values: Readonly<Record<string, string>>): readonly object[] {
  return Object.entries(values).map(([name, value]) => ({ name, value }));
}
