import { Timeouts } from "@cluster-os/std";
import type { BasePlacement } from "../distribution.ts";
import type { HostFacts } from "../host-facts.ts";
import { isVerySlow } from "./controllers.ts";
import { IMMEDIATE_SHUTDOWN } from "./kubelet.ts";

/**
 * Renders this node's kubeadm patches, by file name. Per-node settings must not reach the cluster-wide ConfigMaps, or a node with
 * cgroup v1 would pass its settings on to all others.
 */
export function renderPatches(
  placement: BasePlacement,
  facts: HostFacts,
  timeouts = Timeouts.DEFAULT,
  requestsMemory = true,
): Readonly<Record<string, string>> {
  return {
    "kube-apiserver0+json.json": json([
      { op: "add", path: "/spec/containers/0/command/-", value: `--bind-address=${placement.meshAddress}` },
    ]),
    "kubeletconfiguration0+merge.json": json({
      address: placement.meshAddress,
      cgroupDriver: facts.cgroupVersion === 2 ? "systemd" : "cgroupfs",
      // Since Kubernetes 1.35, cgroup v1 needs an explicit false. With cgroup v2 the strict default stays.
      ...(facts.cgroupVersion === 1 && { failCgroupV1: false }),
      // If the file is missing, the kubelet would reject every pod that uses the node's name servers.
      ...(!facts.hasResolvConf && { resolvConf: "" }),
      ...(facts.isContainer && IMMEDIATE_SHUTDOWN),
    }),
    ...renderStaticPods(timeouts, requestsMemory),
  };
}

/** The probes that kubeadm sets on each static pod. It derives the startup probe from its own timeouts. */
const PROBES = {
  etcd: ["livenessProbe", "readinessProbe", "startupProbe"],
  "kube-apiserver": ["livenessProbe", "readinessProbe", "startupProbe"],
  "kube-controller-manager": ["livenessProbe", "startupProbe"],
  "kube-scheduler": ["livenessProbe", "readinessProbe", "startupProbe"],
} as const;
type Component = keyof typeof PROBES;

/**
 * Under contention, CPU time is shared in proportion to requests, and kubeadm gives etcd the smallest (100m of 650m). But
 * everything depends on etcd: when it is starved, controllers lose their leases, and their restarts use even more CPU. The total
 * is the same as kubeadm's.
 */
const CPU: Readonly<Record<Component, string>> = {
  etcd: "300m",
  "kube-apiserver": "250m",
  "kube-controller-manager": "70m",
  "kube-scheduler": "30m",
};

/** Of these, kubeadm requests memory for etcd alone, so the scheduler would promise the others' memory to users' pods. */
const MEMORY: Readonly<Record<Component, string>> = {
  etcd: "128Mi",
  "kube-apiserver": "384Mi",
  "kube-controller-manager": "96Mi",
  "kube-scheduler": "32Mi",
};

/** The API server is the largest process of a node. By default, Go lets its heap grow to twice the live data. */
const API_SERVER_GC = { name: "GOGC", value: "50" } as const;

/** The patch that shows whether a node's static pods request memory. */
export const API_SERVER_PATCH = "kube-apiserver1+strategic.json";

/**
 * Whether a node's static pods should request memory, given its present {@link API_SERVER_PATCH} and node-agent's reservation.
 * New requests could evict pods from a node that release 0.1.0 set up, so it gets them only once its cluster uses the automatic
 * split, which reserves memory for the host's daemons.
 */
export function shouldRequestMemory(patch: string | undefined, reservation: string | undefined): boolean {
  return (
    patch === undefined || patch.includes('"memory"') || reservation?.includes('"kubeReserved"') === true
  );
}

function renderStaticPods(timeouts: Timeouts, requestsMemory: boolean): Readonly<Record<string, string>> {
  const components = Object.keys(PROBES) as readonly Component[];
  return Object.fromEntries(
    components.map((name) => {
      const container = {
        name,
        resources: { requests: { cpu: CPU[name], ...(requestsMemory && { memory: MEMORY[name] }) } },
        ...environment(name, timeouts),
        ...probes(name, timeouts),
      };
      return [`${name}1+strategic.json`, json({ spec: { containers: [container] } })];
    }),
  );
}

/** A Go client that misses an HTTP/2 ping closes its connection, and must then repeat the handshake and all of its watches. */
function environment(component: Component, timeouts: Timeouts): object {
  if (!isVerySlow(timeouts)) return component === "kube-apiserver" ? { env: [API_SERVER_GC] } : {};
  if (component === "etcd") return {};
  return {
    env: [
      { name: "HTTP2_READ_IDLE_TIMEOUT_SECONDS", value: String(timeouts.seconds(30)) },
      { name: "HTTP2_PING_TIMEOUT_SECONDS", value: String(timeouts.seconds(15)) },
    ],
  };
}

/** kubeadm's defaults: the kubelet restarts a pod after eight failed liveness probes. */
const PROBE_TIMEOUT_S = 15;
const LIVENESS_PERIOD_S = 10;
/** kubeadm probes every second. A static pod's readiness is only displayed: traffic follows the balancer's own checks. */
const READINESS_PERIOD_S = 15;

/** Scales the probes, because on a slow node an API server that misses them while it starts is restarted forever. */
function probes(component: Component, timeouts: Timeouts): object {
  const periods = {
    livenessProbe: { periodSeconds: timeouts.seconds(LIVENESS_PERIOD_S) },
    readinessProbe: { periodSeconds: READINESS_PERIOD_S },
    startupProbe: {},
  };
  const timeoutSeconds = timeouts.seconds(PROBE_TIMEOUT_S);
  return Object.fromEntries(PROBES[component].map((probe) => [probe, { timeoutSeconds, ...periods[probe] }]));
}

function json(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}
