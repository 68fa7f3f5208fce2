import { UpgradeProgress, type UpgradeOrder, type UpgradeReport, type UpgradeRequest } from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import { RESOURCES, type Node } from "@cluster-os/kube";
import { compareVersions } from "@cluster-os/kubernetes";
import { ownSlot } from "../../kubernetes/own-slot.ts";
import { PeerApiError, type PeerHandler } from "../../peer-api/protocol.ts";
import { GatedTask, RARE_RESYNC_MS } from "../../server/gated-task.ts";
import type { UpgradeCluster } from "../cluster.ts";
import { architectureOf, installFile, kubernetesVersionIn, queryPackage } from "../dpkg.ts";
import { RolloutDriver } from "../driver.ts";
import { PackageStore } from "../package-store.ts";
import { StoredState } from "../stored-state.ts";
import { KubernetesNodeUpgrade, UPGRADE_TOPIC } from "./node-upgrade.ts";
import { findPackageFiles } from "./package-files.ts";
import { upgradeVersionProblem } from "./plan.ts";
import { describeUpgrade, KUBERNETES, type ClusterNode } from "./strategy.ts";
import { KUBERNETES_STATE, requested, type StoredUpgrade } from "./upgrade-object.ts";

/** The pause after a failed attempt to install the package. */
const RETRY_MS = 15_000;

/** Upgrades of Kubernetes on one node: its own steps, requests on a server, and the rollout on the leader. */
export class KubernetesManager {
  readonly node: KubernetesNodeUpgrade;
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #cluster: UpgradeCluster;
  readonly #packages: PackageStore;
  readonly #driver: RolloutDriver<StoredUpgrade, ClusterNode, UpgradeOrder, UpgradeProgress>;
  readonly #leading = new GatedTask(RARE_RESYNC_MS);

  constructor(cluster: UpgradeCluster) {
    const { context, controlPlane } = cluster;
    const { self, view, peers, settings, distribution, timeouts } = context;
    this.#cluster = cluster;
    const directory = settings.packagesDirectory;
    this.#packages = new PackageStore({ directory, peers, signal: cluster.deadline });
    this.node = new KubernetesNodeUpgrade({
      ...context,
      manager: {
        architecture: () => architectureOf("/"),
        versionIn: async (file) => kubernetesVersionIn(file, distribution.package, await architectureOf("/")),
        isInstalled: async () =>
          (await queryPackage("/", distribution.package, "db:Status-Status")) === "installed",
        install: (file, signal) => installFile(file, timeouts, signal),
      },
      step: (name) => context.steps.reach(name),
      retryMs: timeouts.ms(RETRY_MS),
      packages: this.#packages,
      slot: ownSlot(() => controlPlane.slot, self),
      holders: cluster.holders,
      isServer: (nodeId) => view.isServer(nodeId),
    });
    this.handlers = { ...this.node.handlers, ...this.#packages.handlers };
    this.#driver = new RolloutDriver(KUBERNETES, {
      ...context,
      cluster,
      nodes: () => this.#nodes(),
      order: async ({ nodeId }, order, signal) =>
        nodeId === self
          ? this.node.order(order)
          : UpgradeProgress.parse(await cluster.send(nodeId, UPGRADE_TOPIC, order, signal)),
    });
  }

  /** Runs one pass on the leader. */
  async lead(signal: AbortSignal): Promise<void> {
    const { context, controlPlane, kube } = this.#cluster;
    const { kubernetesUpgrade, nodes } = controlPlane.watches;
    const inputs = [kubernetesUpgrade.revision, nodes.revision, ...context.view.revision];
    await this.#leading.run(inputs, context.clock.now(), async () => {
      // The cache only shows whether there is work. The rollout acts on what the API returns.
      if (!(await kubernetesUpgrade.find(kube))) return undefined;
      const state = (await this.#driver.round(this.#stored(), signal))?.state;
      return state === "done" || state === "stopped" ? undefined : 0;
    });
  }

  async report(): Promise<UpgradeReport> {
    return describeUpgrade(await this.#stored().read(), await this.#driver.observe());
  }

  /** Starts an upgrade, or only describes it. Throws a PeerApiError with the reason for a rejection. */
  async request({ package: file, confirmed }: UpgradeRequest): Promise<UpgradeReport> {
    const { self, clock, distribution } = this.#cluster.context;
    const stored = this.#stored();
    const architectures = await this.#cluster.architectures();
    const { version, others } = await findPackageFiles(file, distribution.package, architectures).catch(
      (cause: unknown) => {
        throw new PeerApiError(400, cause instanceof Error ? cause.message : String(cause), { cause });
      },
    );
    const rejection = await this.#reasonToReject(version, await stored.read());
    if (rejection !== undefined) throw new PeerApiError(409, `cannot upgrade: ${rejection}`);
    const requestId = new Date(clock.wallTime()).toISOString();
    const desired = { version, sha256: "", from: nodeName(self), ask: requestId };
    if (confirmed !== true) {
      const report = await describeUpgrade(desired, await this.#driver.observe());
      return { ...report, state: report.state === "done" ? "done" : "planned" };
    }
    const sha256 = await this.#packages.add(file);
    const otherPackages: Record<string, string> = {};
    for (const [architecture, other] of others) otherPackages[architecture] = await this.#packages.add(other);
    await stored.change(requested({ ...desired, sha256, ...(others.size > 0 && { otherPackages }) }));
    await this.#packages.keepOnly(sha256, ...Object.values(otherPackages));
    return this.report();
  }

  /** An offline worker is upgraded when it returns, whatever its version: kubelets may be three minor versions behind. */
  async #reasonToReject(version: string, current: StoredUpgrade | undefined): Promise<string | undefined> {
    if (current?.part !== undefined && compareVersions(current.version, version) > 0)
      return `an upgrade to ${current.version} has started, and Kubernetes cannot be downgraded to ${version}`;
    const present = (await this.#nodes()).filter(({ role, isAlive }) => role === "server" || isAlive);
    return upgradeVersionProblem(version, present);
  }

  #stored(): StoredState<StoredUpgrade> {
    return new StoredState(this.#cluster.kube, KUBERNETES_STATE);
  }

  async #nodes(): Promise<readonly ClusterNode[]> {
    const { items } = await this.#cluster.kube.list(RESOURCES.node);
    const known = new Map(items.map((node) => [node.metadata.name, node]));
    return this.#cluster.members().flatMap((member) => {
      const node = known.get(member.name);
      const version = node?.status?.nodeInfo?.kubeletVersion ?? "";
      return node ? { ...member, version, isReady: isReady(node) } : [];
    });
  }
}

function isReady({ status }: Node): boolean {
  return status?.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false;
}
