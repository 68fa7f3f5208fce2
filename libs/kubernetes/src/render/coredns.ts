import { Timeouts } from "@cluster-os/std";
import type { NetworkPlan } from "../distribution.ts";
import { upstreamNameservers } from "../plan/nameservers.ts";
import { CLUSTER_DOMAIN, COREDNS_IMAGE } from "../settings.ts";
import { isVerySlow } from "./controllers.ts";
import { withNodeDns } from "./corefile.ts";
import { dnsAddress } from "./networks.ts";

const LABELS = { "k8s-app": "kube-dns" };
const META = { namespace: "kube-system", name: "coredns", labels: LABELS };

/**
 * Renders the cluster DNS as Kubernetes objects, in the order to apply them. External names are forwarded to `nameservers`. If
 * there are none, such queries fail at once instead of timing out.
 */
export function renderClusterDns(
  plan: NetworkPlan,
  nameservers: readonly string[],
  timeouts = Timeouts.DEFAULT,
): readonly object[] {
  // The health plugin sends itself an HTTP request every second.
  const hasHealthPlugin = !isVerySlow(timeouts);
  const dns = { nodes: [], nameservers: upstreamNameservers(nameservers, plan) };
  const Corefile = withNodeDns(corefile(hasHealthPlugin), dns, timeouts);
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: META },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRole",
      metadata: { name: "system:coredns", labels: LABELS },
      rules: [
        { apiGroups: [""], resources: ["services", "pods", "namespaces"], verbs: ["list", "watch"] },
        { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"] },
      ],
    },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRoleBinding",
      metadata: { name: "system:coredns", labels: LABELS },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "system:coredns" },
      subjects: [{ kind: "ServiceAccount", namespace: META.namespace, name: META.name }],
    },
    { apiVersion: "v1", kind: "ConfigMap", metadata: META, data: { Corefile } },
    service(dnsAddress(plan)),
    daemonSet(hasHealthPlugin),
  ];
}

function corefile(hasHealthPlugin: boolean): string {
  return [
    ".:53 {",
    "    errors",
    ...(hasHealthPlugin ? ["    health {", "        lameduck 5s", "    }"] : []),
    "    ready",
    `    kubernetes ${CLUSTER_DOMAIN} in-addr.arpa ip6.arpa {`,
    "        pods insecure",
    "        fallthrough in-addr.arpa ip6.arpa",
    "        ttl 30",
    "    }",
    "    prometheus :9153",
    "    cache 30",
    "    loop",
    "    loadbalance",
    "}",
    "",
  ].join("\n");
}

function service(clusterIP: string): object {
  return {
    apiVersion: "v1",
    kind: "Service",
    // The conventional name that clients of the cluster DNS expect.
    metadata: { ...META, name: "kube-dns" },
    spec: {
      clusterIP,
      selector: LABELS,
      ports: [
        { name: "dns", port: 53, protocol: "UDP", targetPort: "dns" },
        { name: "dns-tcp", port: 53, protocol: "TCP", targetPort: "dns-tcp" },
        { name: "metrics", port: 9153, protocol: "TCP", targetPort: "metrics" },
      ],
    },
  };
}

/**
 * Runs one pod on each server, so that the pods follow the set of servers automatically. With a Deployment, both replicas would
 * be scheduled on the first node and stay there, and DNS would fail with that node.
 */
function daemonSet(hasHealthPlugin: boolean): object {
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: META,
    spec: {
      selector: { matchLabels: LABELS },
      template: {
        metadata: { labels: LABELS },
        spec: {
          serviceAccountName: META.name,
          priorityClassName: "system-cluster-critical",
          // Match only the label's key, because its value is empty with kubeadm and "true" with k3s.
          affinity: {
            nodeAffinity: {
              requiredDuringSchedulingIgnoredDuringExecution: {
                nodeSelectorTerms: [
                  {
                    matchExpressions: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
                  },
                ],
              },
            },
          },
          dnsPolicy: "Default",
          terminationGracePeriodSeconds: 10,
          tolerations: [
            { key: "CriticalAddonsOnly", operator: "Exists" },
            { key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" },
          ],
          containers: [container(hasHealthPlugin)],
          volumes: [
            {
              name: "config",
              configMap: { name: META.name, items: [{ key: "Corefile", path: "Corefile" }] },
            },
          ],
        },
      },
    },
  };
}

function container(hasHealthPlugin: boolean): object {
  return {
    name: "coredns",
    image: COREDNS_IMAGE,
    imagePullPolicy: "IfNotPresent",
    args: ["-conf", "/etc/coredns/Corefile"],
    resources: { requests: { cpu: "50m", memory: "50Mi" }, limits: { memory: "170Mi" } },
    volumeMounts: [{ name: "config", mountPath: "/etc/coredns", readOnly: true }],
    ports: [
      { name: "dns", containerPort: 53, protocol: "UDP" },
      { name: "dns-tcp", containerPort: 53, protocol: "TCP" },
      { name: "metrics", containerPort: 9153, protocol: "TCP" },
    ],
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { add: ["NET_BIND_SERVICE"], drop: ["ALL"] },
    },
    livenessProbe: {
      // /ready can fail during an API outage, which a restart does not help.
      ...(hasHealthPlugin ? { httpGet: { path: "/health", port: 8080 } } : { tcpSocket: { port: 8181 } }),
      periodSeconds: 30,
      timeoutSeconds: 5,
      failureThreshold: 3,
    },
    readinessProbe: {
      httpGet: { path: "/ready", port: 8181 },
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 2,
    },
    startupProbe: {
      httpGet: { path: "/ready", port: 8181 },
      periodSeconds: 1,
      timeoutSeconds: 2,
      failureThreshold: 120,
    },
  };
}
