import { join } from "node:path";
import type { AuditEvent } from "@cluster-os/admission";
import { UpgradeProgress, type UpgradeOrder, type UpgradeReport, type UpgradeRequest } from "@cluster-os/api";
import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { RESOURCES, type KubeClient, type Node } from "@cluster-os/kube";
import { compareVersions, type Distribution } from "@cluster-os/kubernetes";
import { distinct } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { Clock, Logger, Timeouts } from "@cluster-os/std";
import type { Holder } from "../files/fetching.ts";
import { namedMembers, unreadyServers } from "../kubernetes/observe.ts";
import { ownSlot } from "../kubernetes/own-slot.ts";
import { controlPlaneProblem } from "../kubernetes/renewal.ts";
import type { LocalApiHandlers } from "../local-api/server.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import { releaseInstaller } from "../release/dpkg-installer.ts";
import { ReleaseManager } from "../release/manager.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { GatedTask, RARE_RESYNC_MS } from "../server/gated-task.ts";
import type { View } from "../view.ts";
import { KubernetesNodeUpgrade, UPGRADE_TOPIC } from "./node-upgrade.ts";
import { dpkg, type PackageManager } from "./package-manager.ts";
import { PackageStore } from "./package-store.ts";
import { Rollout, type ClusterNode } from "./rollout.ts";
import { upgradeVersionProblem } from "./version.ts";
import { UpgradeObject } from "./upgrade-object.ts";

/** How long another node has to respond. */
const RESPONSE_TIMEOUT_MS = 10_000;

/** The pause after a failed attempt to install the package. */
const RETRY_MS = 15_000;

const LEADER_MS = 5_000;

interface UpgradeOptions {
  readonly self: NodeId;
  /** Where the package of an upgrade is stored. */
  readonly directory: string;
  readonly view: View;
  readonly distribution: Distribution;
  readonly controlPlane: () => ControlPlane;
  readonly peers: Pick<PeerApiClient, "request">;
  readonly manager: PackageManager;
  readonly timeouts: Timeouts;
  readonly step: (name: string) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Upgrades Kubernetes and Cluster-OS on this node. On the leader, it also runs their rollouts. */
export class UpgradeModule implements Module {
  readonly loops: readonly LoopSpec[];
  readonly peerHandlers: Readonly<Record<string, PeerHandler>>;
  readonly routes: Partial<LocalApiHandlers>;
  /** This node's own Kubernetes upgrade. The Kubernetes loop advances it. */
  readonly node: KubernetesNodeUpgrade;
  readonly #options: UpgradeOptions;
  readonly #release: ReleaseManager;
  readonly #packages: PackageStore;
  readonly #rollout: Rollout;
  readonly #leading = new GatedTask(RARE_RESYNC_MS);

  constructor(context: ModuleContext, modules: { readonly controlPlane: ControlPlane }) {
    const options: UpgradeOptions = {
      ...context,
      directory: context.settings.packagesDirectory,
      controlPlane: () => modules.controlPlane,
      manager: dpkg(context.distribution.package, context.timeouts),
      step: (name) => context.steps.reach(name),
      logger: context.logger.child({ part: "upgrade" }),
    };
    const { self, directory, view, controlPlane, peers, clock, logger } = options;
    this.#options = options;
    this.#packages = new PackageStore({ directory, peers, signal: () => this.#deadline() });
    this.node = new KubernetesNodeUpgrade({
      ...options,
      retryMs: options.timeouts.ms(RETRY_MS),
      packages: this.#packages,
      slot: ownSlot(() => controlPlane().slot, self),
      holders: (names) => this.#holders(names),
      isServer: (nodeId) => view.isServer(nodeId),
    });
    this.#release = new ReleaseManager({
      ...options,
      directory: join(directory, "../releases"),
      installer: releaseInstaller(options.timeouts),
      holders: (names) => this.#holders(names),
    });
    this.peerHandlers = { ...this.#release.handlers, ...this.node.handlers, ...this.#packages.handlers };
    this.#rollout = new Rollout({
      self,
      nodes: () => this.#nodes(this.#kube),
      healthProblem: async (signal) =>
        controlPlaneProblem(
          await namedMembers(options.distribution, view, signal),
          unreadyServers(view, self),
        ),
      pause: () => controlPlane().autopilot?.pause,
      order: (node, order, signal) => this.#order(node, order, signal),
      record: (event: AuditEvent) => controlPlane().record(event, { by: "upgrade" }),
      timeouts: options.timeouts,
      clock,
      logger,
    });
    this.loops = [
      {
        name: "upgrade",
        triggers: [distinct(controlPlane().changed, () => controlPlane().leads && !!controlPlane().kube)],
        round: (signal) => this.#lead(signal),
      },
    ];
    this.routes = {
      upgrade: () => this.#report(),
      upgradeKubernetes: (request) => this.#request(request),
      release: () => this.#release.report(),
      upgradeRelease: (request) => this.#release.request(request),
      cancelRelease: () => this.#release.cancel(),
    };
  }

  /** Advances both rollouts if this node is the leader. Returns the milliseconds until the next pass. */
  async #lead(signal: AbortSignal): Promise<number> {
    const { controlPlane, view, clock } = this.#options;
    const { leads, kube, watches } = controlPlane();
    if (!leads || !kube) return RESYNC_MS;
    const inputs = [watches.kubernetesUpgrade.revision, watches.nodes.revision, ...view.revision];
    await this.#leading.run(inputs, clock.now(), async () => {
      // The cache only shows whether there is work. The rollout acts on what the API returns.
      const desired = await watches.kubernetesUpgrade.find(kube);
      if (!desired) return undefined;
      await this.#rollout.round(new UpgradeObject(kube), signal);
      const state = desired.data?.["state"];
      return state === "done" || state === "stopped" ? undefined : 0;
    });
    return (await this.#release.lead()) ?? this.#options.timeouts.ms(LEADER_MS);
  }

  /** Reports the progress of a Kubernetes upgrade. Throws a PeerApiError unless this node is a ready server. */
  async #report(): Promise<UpgradeReport> {
    return this.#rollout.report(await new UpgradeObject(this.#kube).read(), this.#deadline());
  }

  /** Starts a Kubernetes upgrade, or only describes it. Throws a PeerApiError with the reason for a rejection. */
  async #request({ package: file, confirmed }: UpgradeRequest): Promise<UpgradeReport> {
    const kube = this.#kube;
    const version = await this.#options.manager.versionIn(file).catch((cause: unknown) => {
      throw new PeerApiError(400, cause instanceof Error ? cause.message : String(cause), { cause });
    });
    const rejection = await this.#reasonToReject(version, kube);
    if (rejection !== undefined) throw new PeerApiError(409, `cannot upgrade: ${rejection}`);
    const from = nodeName(this.#options.self);
    const requestedAt = new Date(this.#options.clock.wallTime()).toISOString();
    if (confirmed === true) {
      const sha256 = await this.#packages.add(file);
      await new UpgradeObject(kube).request({ version, sha256, from, ask: requestedAt }, this.#deadline());
      await this.#packages.keepOnly(sha256);
      return this.#report();
    }
    const report = await this.#rollout.report(
      { version, sha256: "", from, ask: requestedAt },
      this.#deadline(),
    );
    return { ...report, state: report.state === "done" ? "done" : "planned" };
  }

  /** An offline worker is upgraded when it returns, whatever its version: kubelets may be three minor versions behind. */
  async #reasonToReject(version: string, kube: KubeClient): Promise<string | undefined> {
    const current = await new UpgradeObject(kube).read();
    if (current?.part !== undefined && compareVersions(current.version, version) > 0)
      return `an upgrade to ${current.version} has started, and Kubernetes cannot be downgraded to ${version}`;
    const nodes = await this.#nodes(kube);
    return upgradeVersionProblem(
      version,
      nodes.filter(({ role, isAlive }) => role === "server" || isAlive),
    );
  }

  get #kube(): KubeClient {
    return this.#options.controlPlane().requireKube();
  }

  async #nodes(kube: KubeClient): Promise<readonly ClusterNode[]> {
    const { view } = this.#options;
    const { items } = await kube.list(RESOURCES.node);
    const known = new Map(items.map((node) => [node.metadata.name, node]));
    return view.members().flatMap(({ member: { nodeId, name, status }, index }) => {
      const node = known.get(name);
      if (!node) return [];
      const role = view.isServer(nodeId) ? ("server" as const) : ("worker" as const);
      const version = node.status?.nodeInfo?.kubeletVersion ?? "";
      const isAlive = status === "alive" || status === "suspect";
      return [{ nodeId, name, role, rank: index, version, isReady: isReady(node), isAlive }];
    });
  }

  async #order(node: ClusterNode, order: UpgradeOrder, signal: AbortSignal): Promise<UpgradeProgress> {
    const { self, view, peers } = this.#options;
    if (node.nodeId === self) return this.node.order(order);
    const address = view.find(node.nodeId)?.meshAddress;
    if (address === undefined) throw new Error(`${node.name} is no longer a member`);
    const deadline = AbortSignal.any([signal, this.#deadline()]);
    const call = {
      to: node.nodeId,
      address,
      topic: UPGRADE_TOPIC,
      body: encodeCbor(order),
      signal: deadline,
    };
    return UpgradeProgress.parse(decodeCbor(await peers.request(call)));
  }

  #holders(names: readonly string[]): readonly Holder[] {
    const { view, self } = this.#options;
    return view
      .members()
      .filter(({ member: { nodeId, name } }) => nodeId !== self && names.includes(name))
      .map(({ member: { nodeId, name }, meshAddress }) => ({ nodeId, name, address: meshAddress }));
  }

  #deadline(): AbortSignal {
    return this.#options.timeouts.signal(RESPONSE_TIMEOUT_MS);
  }
}

function isReady({ status }: Node): boolean {
  return status?.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false;
}
