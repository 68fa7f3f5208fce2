import { distinct } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { LocalApiHandlers } from "../local-api/server.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { PeerHandler } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import type { SnapshotManager } from "../snapshots/manager.ts";
import { UpgradeCluster } from "./cluster.ts";
import { HostConfigurator } from "./hosts/configurator.ts";
import { HostsManager } from "./hosts/manager.ts";
import type { JoinVersion } from "./kubernetes/join-version.ts";
import { KubernetesManager } from "./kubernetes/manager.ts";
import type { KubernetesNodeUpgrade } from "./kubernetes/node-upgrade.ts";
import { releaseInstaller } from "./release/dpkg-installer.ts";
import { ReleaseManager } from "./release/manager.ts";
import { UpdateAge } from "./release/update-age.ts";

const LEADER_MS = 5_000;

/** Upgrades Kubernetes, Cluster-OS and Debian on this node, and applies `spec.hosts`. On the leader, it also runs their rollouts. */
export class UpgradeModule implements Module {
  readonly loops: readonly LoopSpec[];
  readonly peerHandlers: Readonly<Record<string, PeerHandler>>;
  readonly routes: Partial<LocalApiHandlers>;
  /** This node's own Kubernetes upgrade. The Kubernetes loop advances it. */
  readonly node: KubernetesNodeUpgrade;
  /** Installs the cluster's Kubernetes version before this node joins. */
  readonly join: JoinVersion;
  readonly configurator: HostConfigurator;

  constructor(
    context: ModuleContext,
    { controlPlane, snapshots }: { readonly controlPlane: ControlPlane; readonly snapshots: SnapshotManager },
  ) {
    const logger = context.logger.child({ part: "upgrade" });
    const cluster = new UpgradeCluster({ ...context, logger }, controlPlane);
    const installer = releaseInstaller(context.timeouts);
    const kubernetes = new KubernetesManager(cluster, snapshots);
    const release = new ReleaseManager(cluster, installer, () => this.configurator.isWorking);
    const isUpgrading = (): boolean => release.node.isActive || kubernetes.node.isPending;
    const onApplied = (): void => release.node.forgetFailedUpdate();
    this.configurator = new HostConfigurator({ ...context, installer, isUpgrading, onApplied });
    const hosts = new HostsManager(cluster, this.configurator);
    const age = new UpdateAge(cluster, installer);
    const leads = (): boolean => controlPlane.leads && !!controlPlane.kube;
    const round = async (signal: AbortSignal): Promise<number> => {
      await age.publish(leads() && release.isUpdateUnfinished);
      if (!leads()) return RESYNC_MS;
      await kubernetes.lead(signal);
      const busyMs = await release.lead();
      await hosts.lead();
      return busyMs ?? context.timeouts.ms(LEADER_MS);
    };
    this.node = kubernetes.node;
    this.join = kubernetes.join;
    this.peerHandlers = { ...release.handlers, ...kubernetes.handlers, ...age.handlers, ...hosts.handlers };
    this.loops = [{ name: "upgrade", triggers: [distinct(controlPlane.changed, leads)], round }];
    this.routes = {
      upgrade: () => kubernetes.report(),
      upgradeKubernetes: (request) => kubernetes.request(request),
      release: () => release.report(),
      upgradeRelease: (request) => release.requestBundle(request),
      cancelRelease: () => release.cancel(),
      updateDebian: (request) => release.requestUpdate(request),
      debianAge: () => age.report(),
      hosts: () => hosts.report(),
      retryHosts: () => hosts.retry(),
      checkPackages: ({ packages }) => hosts.check(packages),
    };
  }
}
