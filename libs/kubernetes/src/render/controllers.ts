/** Arguments of the API server, the controller manager and the scheduler, whatever starts them. */

/**
 * How long a pod that says nothing of it stays bound to a node that is silent or not ready, in seconds. A node counts as silent 10 to 25 s
 * after its last sign of life (kubelets give one every 10 s, the controller looks every 5 s and waits for 20 s): together with the
 * start of another pod that is less than a minute. By default it would be five minutes and a half.
 */
const POD_TOLERATION_S = 20;

/** On slow machines an etcd that answers late is no reason to call the API server unhealthy, either: by default 2 s are. */
export function apiServerArgs(patience: number): Readonly<Record<string, string>> {
  const toleration = String(POD_TOLERATION_S * patience);
  const common = {
    "default-not-ready-toleration-seconds": toleration,
    "default-unreachable-toleration-seconds": toleration,
    // For the defaults of pods in users' namespaces.
    "feature-gates": "MutatingAdmissionPolicy=true",
    "runtime-config": "admissionregistration.k8s.io/v1beta1=true",
  };
  if (patience === 1) return common;
  return {
    ...common,
    "etcd-healthcheck-timeout": duration(2 * patience),
    "etcd-readycheck-timeout": duration(2 * patience),
  };
}

export function controllerManagerArgs(patience: number): Readonly<Record<string, string>> {
  return {
    // A node's pod network follows from its index; bootstrap writes it to the Node.
    "allocate-node-cidrs": "false",
    "node-monitor-grace-period": duration(20 * patience),
    // It makes three requests for each of its controllers when it starts: at the default rate of 20 a second that
    // alone takes five seconds, in which no machine gets a certificate.
    "kube-api-qps": "200",
    "kube-api-burst": "300",
    ...leaderElectionArgs(patience),
  };
}

/**
 * Every candidate polls the Lease once per retry period, and the leader writes it as often. A lease that is one second shorter than
 * the default makes up for the time that a candidate needs to notice its end.
 */
export function leaderElectionArgs(patience: number): Readonly<Record<string, string>> {
  return {
    "leader-elect-lease-duration": duration(14 * patience),
    "leader-elect-renew-deadline": duration(10 * patience),
    "leader-elect-retry-period": duration(2 * patience),
  };
}

/** As Go writes it: 90 s is 1m30s. */
export function duration(seconds: number): string {
  const minutes = Math.floor(seconds / 60);
  return `${minutes > 0 ? `${minutes}m` : ""}${Math.round(seconds % 60)}s`;
}
