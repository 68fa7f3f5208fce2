import { Timeouts } from "@cluster-os/std";
import type { BasePlacement } from "../distribution.ts";
import { K3S, K3S_ETCD_HTTP_PORT } from "../k3s-settings.ts";
import type { HostFacts } from "../host-facts.ts";
import { API_NAME, API_SERVER_PORT, API_URL, CLUSTER_DOMAIN, etcdOptions, PAUSE_IMAGE } from "../settings.ts";
import { apiServerArgs, controllerManagerArgs, leaderElectionArgs } from "./controllers.ts";
import { yamlDocuments } from "./document.ts";
import { GRACEFUL_SHUTDOWN, kubeletSettings } from "./kubelet.ts";
import { dnsAddress } from "./networks.ts";

/** Whether a server initializes the cluster ("found") or belongs to an existing one ("join"). */
export type ServerStart = "found" | "join";

/**
 * Renders the k3s configuration of a server (docs.k3s.io/cli/server). With "found", k3s initializes a cluster if it has no data.
 * The server must switch to "join" afterwards, or it would create a second cluster after losing its data (k3s-io/k3s issue
 * 13623).
 */
export function renderServerConfig(
  placement: BasePlacement,
  start: ServerStart,
  timeouts = Timeouts.DEFAULT,
): string {
  const { addressPlan, meshAddress } = placement;
  return yamlDocuments({
    ...(start === "found" ? { "cluster-init": true } : { server: API_URL }),
    "token-file": K3S.serverToken,
    "agent-token-file": K3S.agentToken,
    ...nodeConfig(placement),
    // Listen only on the mesh. etcd uses the node IP, and the API server uses this address.
    "bind-address": meshAddress,
    "advertise-address": meshAddress,
    "https-listen-port": API_SERVER_PORT,
    "tls-san": [API_NAME],
    "cluster-cidr": addressPlan.pods,
    "service-cidr": addressPlan.services,
    "cluster-dns": dnsAddress(addressPlan),
    "cluster-domain": CLUSTER_DOMAIN,
    // The mesh routes pod traffic, so no overlay is needed, and servers reach every kubelet directly.
    "flannel-backend": "none",
    "egress-selector-mode": "disabled",
    "disable-network-policy": true,
    "disable-helm-controller": true,
    // Each of these would need an image from a registry. The cluster DNS has its own manifests and image.
    disable: ["coredns", "local-storage", "metrics-server", "servicelb", "traefik"],
    "secrets-encryption": true,
    "secrets-encryption-provider": "secretbox",
    "write-kubeconfig-mode": "0600",
    // Balancers probe each server's readiness without credentials. The default RBAC rules allow anonymous users only the version
    // and health endpoints.
    "kube-apiserver-arg": ["anonymous-auth=true", ...args(apiServerArgs(timeouts))],
    "kube-controller-manager-arg": args(controllerManagerArgs(timeouts)),
    "kube-scheduler-arg": args(leaderElectionArgs(timeouts)),
    "kube-cloud-controller-manager-arg": args(leaderElectionArgs(timeouts)),
    "etcd-arg": args({
      ...etcdOptions(timeouts),
      // The driver queries and changes members over HTTP. That needs a client certificate from etcd's CA, which servers have.
      "enable-grpc-gateway": "true",
      "listen-client-http-urls": `https://${meshAddress}:${K3S_ETCD_HTTP_PORT}`,
    }),
  });
}

/** Renders the k3s configuration of a worker (docs.k3s.io/cli/agent). */
export function renderAgentConfig(placement: BasePlacement): string {
  return yamlDocuments({
    server: API_URL,
    "token-file": K3S.joinToken,
    ...nodeConfig(placement),
    // k3s's own balancer would keep a separate server list. The local balancer already has the current one.
    "disable-apiserver-lb": true,
  });
}

/** The settings that servers and workers share. */
function nodeConfig(placement: BasePlacement): Readonly<Record<string, unknown>> {
  return {
    "node-name": placement.nodeName,
    "node-ip": placement.meshAddress,
    "node-label": [`cluster-os.dev/index=${placement.index}`],
    "pause-image": PAUSE_IMAGE,
    "resolv-conf": K3S.resolvConf,
    "kube-proxy-arg": args({
      "proxy-mode": "iptables",
      "nodeport-addresses": "primary",
      "healthz-bind-address": "127.0.0.1:10256",
      "metrics-bind-address": "127.0.0.1:10249",
      "conntrack-max-per-core": "0",
      "conntrack-min": "0",
    }),
  };
}

/**
 * Renders the kubelet drop-in, which is read after k3s's own configuration (docs.k3s.io, "Kubelet Configuration Files"). k3s
 * detects the cgroup driver itself.
 */
export function renderKubeletDropIn(
  placement: BasePlacement,
  facts: HostFacts,
  timeouts = Timeouts.DEFAULT,
  previous?: string,
): string {
  // A node whose previous file has no graceful shutdown keeps it off: with it, a reboot terminates pods without a controller.
  const isGraceful = !facts.isContainer && (previous?.includes("shutdownGracePeriod") ?? true);
  // node-agent sets this for the pool, so that a large cell does not kill its notebook server, but only after k3s has started.
  const killsOneProcess = previous?.includes("singleProcessOOMKill") ?? true;
  return yamlDocuments({
    ...kubeletSettings(timeouts),
    ...(isGraceful && GRACEFUL_SHUTDOWN),
    ...(killsOneProcess && { singleProcessOOMKill: true }),
    address: placement.meshAddress,
    ...(facts.cgroupVersion === 1 && { failCgroupV1: false }),
  });
}

/**
 * Renders the resolv.conf for pods that use the node's name servers. Without it, k3s would fall back to a public resolver if the
 * node has none that a pod can reach.
 */
export function renderResolvConf(facts: Pick<HostFacts, "nameservers">): string {
  return facts.nameservers.map((address) => `nameserver ${address}\n`).join("");
}

function args(values: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(values).map(([name, value]) => `${name}=${value}`);
}
