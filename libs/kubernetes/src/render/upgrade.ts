import { Timeouts } from "@cluster-os/std";
import type { UpgradeComponent } from "../distribution.ts";
import { PATHS } from "../settings.ts";
import { yamlDocuments } from "./document.ts";
import { KUBEADM_API, kubeadmTimeouts } from "./kubeadm.ts";

/**
 * The cluster DNS has its own manifests. The `kubeconfig` phase would point a server's kubelet at the local API server, but all
 * kubelets must use their balancers.
 */
const UPGRADE_PHASES_SKIPPED = ["addon/coredns", "kubeconfig"];

/** The phases that belong to only one component. */
const UPGRADE_PHASES: Readonly<Record<UpgradeComponent, readonly string[]>> = {
  "control-plane": ["preflight", "control-plane", "addon/kube-proxy"],
  kubelet: ["kubelet-config", "post-upgrade"],
};

/** How long each static pod may take to restart with the new version, in seconds. This is kubeadm's default. */
const UPGRADE_MANIFESTS_S = 300;

/**
 * NumCPU is ignored as in init and join, and SystemVerification because the kubelet is configured to allow cgroup v1. CreateJob
 * runs a test pod, for which a server may have no capacity. The CoreDNS checks concern kubeadm's own add-on, which is not
 * installed.
 */
const UPGRADE_CHECKS_IGNORED = [
  "NumCPU",
  "SystemVerification",
  "CreateJob",
  "CoreDNSUnsupportedPlugins",
  "CoreDNSMigration",
];

/**
 * Renders the configuration of `kubeadm upgrade apply` for the first server, and of `kubeadm upgrade node` for all other nodes.
 * Certificates are renewed on their own schedule, and the cluster DNS has its own manifests.
 */
export function renderUpgradeConfiguration(
  version: string,
  component: UpgradeComponent,
  timeouts = Timeouts.DEFAULT,
): string {
  const other = component === "kubelet" ? "control-plane" : "kubelet";
  const both = {
    certificateRenewal: false,
    etcdUpgrade: true,
    imagePullPolicy: "Never",
    ignorePreflightErrors: UPGRADE_CHECKS_IGNORED,
    patches: { directory: PATHS.patches },
    skipPhases: [...UPGRADE_PHASES_SKIPPED, ...UPGRADE_PHASES[other]],
  };
  return yamlDocuments({
    apiVersion: KUBEADM_API,
    kind: "UpgradeConfiguration",
    // forceUpgrade is kubeadm's option for skipping the interactive confirmation.
    apply: { ...both, kubernetesVersion: version, forceUpgrade: true },
    node: both,
    timeouts: kubeadmTimeouts(timeouts, { upgradeManifests: UPGRADE_MANIFESTS_S }),
  });
}
