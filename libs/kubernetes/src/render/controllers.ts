/** Arguments of the API server, the controller manager and the scheduler, shared by both distributions. */

import type { Timeouts } from "@cluster-os/std";

/**
 * How long a pod without its own toleration stays on an unreachable or not-ready node, in seconds. A node is marked unreachable
 * 10 to 25 s after its last heartbeat (kubelets send one every 10 s; the controller checks every 5 s and allows 20 s). With the
 * start of a replacement pod, failover takes less than a minute. The default would take five and a half minutes.
 */
const POD_TOLERATION_S = 20;

/** Whether a node is so slow that it must give up memory and metrics to save CPU time. */
export function isVerySlow(timeouts: Timeouts): boolean {
  return timeouts.scale >= 5;
}

/** Returns the API server's arguments. On slow nodes it scales the 2 s etcd check timeouts, so that a slow etcd passes. */
export function apiServerArgs(timeouts: Timeouts): Readonly<Record<string, string>> {
  const toleration = String(timeouts.seconds(POD_TOLERATION_S));
  const common = {
    "default-not-ready-toleration-seconds": toleration,
    "default-unreachable-toleration-seconds": toleration,
    // For the defaults of pods in users' namespaces.
    "feature-gates": "MutatingAdmissionPolicy=true",
    "runtime-config": "admissionregistration.k8s.io/v1beta1=true",
  };
  if (timeouts.scale === 1) return common;
  return {
    ...common,
    "etcd-healthcheck-timeout": duration(timeouts.seconds(2)),
    "etcd-readycheck-timeout": duration(timeouts.seconds(2)),
    // Counting the objects of every resource once a minute is most of an idle etcd's reads.
    ...(isVerySlow(timeouts) && { "etcd-count-metric-poll-period": "0" }),
  };
}

export function controllerManagerArgs(timeouts: Timeouts): Readonly<Record<string, string>> {
  return {
    // A node's pod network is derived from its index; bootstrap writes it to the Node.
    "allocate-node-cidrs": "false",
    "node-monitor-grace-period": duration(timeouts.seconds(20)),
    ...(timeouts.scale > 1 && { "node-startup-grace-period": duration(timeouts.seconds(60)) }),
    ...(isVerySlow(timeouts) && { "node-monitor-period": duration(timeouts.seconds(5)) }),
    // It sends three requests per controller at startup. At the default 20 per second that takes five seconds, during which no
    // node gets a certificate.
    "kube-api-qps": "200",
    "kube-api-burst": "300",
    ...leaderElectionArgs(timeouts),
  };
}

/**
 * Every candidate polls the Lease once per retry period, and the leader writes it as often. A lease that is one second shorter than
 * the default makes up for the time that a candidate needs to notice its expiry.
 */
export function leaderElectionArgs(timeouts: Timeouts): Readonly<Record<string, string>> {
  return {
    "leader-elect-lease-duration": duration(timeouts.seconds(14)),
    "leader-elect-renew-deadline": duration(timeouts.seconds(10)),
    "leader-elect-retry-period": duration(timeouts.seconds(2)),
  };
}

/** Formats seconds as a Go duration: 90 becomes "1m30s". */
export function duration(seconds: number): string {
  const minutes = Math.floor(seconds / 60);
  return `${minutes > 0 ? `${minutes}m` : ""}${Math.round(seconds % 60)}s`;
}
