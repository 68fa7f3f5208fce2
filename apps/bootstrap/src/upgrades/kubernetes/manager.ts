import { existsSync } from "node:fs";
import {
  JoinPackage,
  UpgradeProgress,
  type UpgradeOrder,
  type UpgradeReport,
  type UpgradeRequest,
} from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import { RESOURCES, type Node } from "@cluster-os/kube";
import { compareVersions } from "@cluster-os/kubernetes";
import { namedMembers } from "../../kubernetes/observe.ts";
import { ownSlot } from "../../kubernetes/own-slot.ts";
import { PeerApiError, type PeerHandler } from "../../peer-api/protocol.ts";
import { GatedTask, RARE_RESYNC_MS } from "../../server/gated-task.ts";
import type { SnapshotManager } from "../../snapshots/manager.ts";
import type { UpgradeCluster } from "../cluster.ts";
import { architectureOf, installFile, kubernetesVersionIn, queryPackage, withRepacked } from "../dpkg.ts";
import { RolloutDriver } from "../driver.ts";
import { PackageStore } from "../package-store.ts";
import { StoredState } from "../stored-state.ts";
import { JoinVersion } from "./join-version.ts";
import { KubernetesNodeUpgrade, UPGRADE_TOPIC } from "./node-upgrade.ts";
import { findPackageFiles, findSteps, type PackageFiles } from "./package-files.ts";
import { JOIN_PACKAGE_TOPIC, PackageOffers } from "./package-offers.ts";
import { describeUpgrade, kubernetesStrategy, type ClusterNode, type UpgradeEtcd } from "./strategy.ts";
import {
  KUBERNETES_STATE,
  requested,
  startOf,
  type StoredStep,
  type StoredUpgrade,
} from "./upgrade-object.ts";
import { etcdProblem, upgradePath, versionForOlderWorkers } from "./version-rules.ts";

/** The pause after a failed attempt to install the package. */
const RETRY_MS = 15_000;

/** Upgrades of Kubernetes on one node: its own steps, requests on a server, and the rollout on the leader. */
export class KubernetesManager {
  readonly node: KubernetesNodeUpgrade;
  readonly join: JoinVersion;
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #cluster: UpgradeCluster;
  readonly #packages: PackageStore;
  readonly #offers: PackageOffers;
  readonly #etcd: UpgradeEtcd;
  readonly #driver: RolloutDriver<StoredUpgrade, ClusterNode, UpgradeOrder, UpgradeProgress>;
  readonly #leading = new GatedTask(RARE_RESYNC_MS);

  constructor(cluster: UpgradeCluster, snapshots: Pick<SnapshotManager, "take">) {
    const { context, controlPlane } = cluster;
    const { self, view, peers, settings, distribution, timeouts, clock } = context;
    this.#cluster = cluster;
    const directory = settings.packagesDirectory;
    this.#packages = new PackageStore({ directory, peers, signal: cluster.deadline });
    const architecture = (): Promise<string> => architectureOf("/");
    const isInstalled = async (): Promise<boolean> =>
      (await queryPackage("/", distribution.package, "db:Status-Status")) === "installed";
    this.node = new KubernetesNodeUpgrade({
      ...context,
      manager: {
        architecture,
        versionIn: async (file) => kubernetesVersionIn(file, distribution.package, await architecture()),
        isInstalled,
        install: (file, signal) => installFile(file, timeouts, signal),
      },
      step: (name) => context.steps.reach(name),
      retryMs: timeouts.ms(RETRY_MS),
      packages: this.#packages,
      slot: ownSlot(() => controlPlane.slot, self),
      holders: cluster.holders,
      isServer: (nodeId) => view.isServer(nodeId),
    });
    this.join = new JoinVersion({
      package: distribution.package,
      installed: async () => ({
        // dpkg does not know the package if its files were put in place otherwise.
        version: (await isInstalled().catch(() => true)) ? (await distribution.versions()).installed : "",
        architecture: await architecture(),
      }),
      ask: async (server, request, signal) =>
        JoinPackage.parse(await cluster.send(server, JOIN_PACKAGE_TOPIC, request, signal)),
      node: this.node,
      clock,
    });
    const scratch = { directory: `${directory}.draft`, timeouts };
    this.#offers = new PackageOffers({
      distribution,
      architecture,
      repack: () => withRepacked(distribution.package, scratch, (file) => this.#packages.add(file)),
      isStored: (sha256) => existsSync(this.#packages.path(sha256)),
      clock,
    });
    this.handlers = {
      ...this.node.handlers,
      ...this.#packages.handlers,
      [JOIN_PACKAGE_TOPIC]: this.#offers.handler,
    };
    this.#etcd = {
      members: (signal) => namedMembers(distribution, view, cluster.deadline(signal)),
      snapshot: (signal = new AbortController().signal) => snapshots.take(signal),
    };
    this.#driver = new RolloutDriver(kubernetesStrategy(this.#etcd), {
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
      if (!(await kubernetesUpgrade.find(kube))) return this.#upgradeOlderWorkers();
      const rollout = await this.#driver.round(this.#stored(), signal);
      if (rollout?.state === "done") return this.#upgradeOlderWorkers(rollout);
      return rollout?.state === "stopped" ? undefined : 0;
    });
  }

  /**
   * Starts an upgrade to the servers' version for workers that joined with an older one, as those of Cluster-OS 0.2.0 do, unless
   * the `finished` upgrade covers them. Returns 0 to be called again.
   */
  async #upgradeOlderWorkers(finished?: StoredUpgrade): Promise<number | undefined> {
    const { controlPlane, kube } = this.#cluster;
    const versions = (await controlPlane.watches.nodes.list(kube)).map(kubeletVersionOf);
    if (new Set(versions.filter(Boolean)).size < 2) return undefined;
    const version = versionForOlderWorkers(await this.#nodes());
    if (version === undefined || (finished && compareVersions(finished.version, version) >= 0))
      return undefined;
    const {
      version: offered,
      sha256,
      isPacking,
    } = await this.#offers.offer({ version: "", architecture: await architectureOf("/") });
    if (offered !== version || sha256 === undefined) return isPacking ? 0 : undefined;
    const desired = { version, sha256, ...this.#newRequest() };
    await this.#stored().change((before) => (before?.ask === finished?.ask ? desired : undefined));
    return 0;
  }

  #newRequest(): Pick<StoredUpgrade, "from" | "ask"> {
    const { self, clock } = this.#cluster.context;
    return { from: nodeName(self), ask: new Date(clock.wallTime()).toISOString() };
  }

  async report(): Promise<UpgradeReport> {
    return describeUpgrade(await this.#stored().read(), await this.#driver.observe());
  }

  /** Starts an upgrade, or only describes it. Throws a PeerApiError with the reason for a rejection. */
  async request({ package: file, confirmed }: UpgradeRequest): Promise<UpgradeReport> {
    const stored = this.#stored();
    const [first, ...later] = await this.#findPackages(file, await stored.read());
    const toStep = async (files: PackageFiles): Promise<StoredStep> =>
      confirmed === true ? this.#add(files) : { version: files.version, sha256: "" };
    const steps: [StoredStep, ...StoredStep[]] = [await toStep(first)];
    for (const files of later) steps.push(await toStep(files));
    const desired = { ...startOf(steps), ...this.#newRequest() };
    if (confirmed !== true) {
      const report = await describeUpgrade(desired, await this.#driver.observe());
      return { ...report, state: report.state === "done" ? "done" : "planned" };
    }
    await stored.change(requested(desired));
    await this.#packages.keepOnly(
      ...steps.flatMap(({ sha256, otherPackages = {} }) => [sha256, ...Object.values(otherPackages)]),
    );
    return this.report();
  }

  /** Returns the packages of each step up to `file`. An offline worker does not count: it is upgraded when it returns. */
  async #findPackages(
    file: string,
    current: StoredUpgrade | undefined,
  ): Promise<readonly [PackageFiles, ...PackageFiles[]]> {
    const name = this.#cluster.context.distribution.package;
    const architectures = await this.#cluster.architectures();
    const find = (path: string): Promise<PackageFiles> =>
      findPackageFiles(path, name, architectures).catch(rejectFile);
    const present = (await this.#nodes()).filter(({ role, isAlive }) => role === "server" || isAlive);
    const started = current?.part === undefined ? undefined : current.version;
    const pathTo = (version: string): readonly string[] => {
      const path = upgradePath(version, present, started);
      return "problem" in path ? reject(path.problem) : path.via;
    };
    const last = await find(file);
    const steps: [PackageFiles, ...PackageFiles[]] = [last];
    for (const path of (await findSteps(file, name, pathTo(last.version)).catch(rejectFile)).toReversed())
      steps.unshift(await find(path));
    const [{ version }] = steps;
    // The first step may be an older patch release than one that runs.
    pathTo(version);
    if (started !== undefined && compareVersions(started, version) > 0)
      reject(`an upgrade to ${started} has started, and Kubernetes cannot be downgraded to ${version}`);
    if (steps.length > 1) this.#requireOneRelease();
    const problem = etcdProblem(version, await this.#etcd.members());
    return problem === undefined ? steps : reject(problem);
  }

  /** A leader of Cluster-OS 0.2.0 would discard all steps but the first. */
  #requireOneRelease(): void {
    const { view, version } = this.#cluster.context;
    const other = view
      .members()
      .find(
        ({ member: { nodeId, description } }) =>
          view.isServer(nodeId) && (description?.version ?? version) !== version,
      );
    if (other) reject(`${other.member.name} runs another release of Cluster-OS; finish that upgrade first`);
  }

  async #add({ file, version, others }: PackageFiles): Promise<StoredStep> {
    const sha256 = await this.#packages.add(file);
    const otherPackages: Record<string, string> = {};
    for (const [architecture, other] of others) otherPackages[architecture] = await this.#packages.add(other);
    return { version, sha256, ...(others.size > 0 && { otherPackages }) };
  }

  #stored(): StoredState<StoredUpgrade> {
    return new StoredState(this.#cluster.kube, KUBERNETES_STATE);
  }

  async #nodes(): Promise<readonly ClusterNode[]> {
    const { items } = await this.#cluster.kube.list(RESOURCES.node);
    const known = new Map(items.map((node) => [node.metadata.name, node]));
    return this.#cluster.members().flatMap((member) => {
      const node = known.get(member.name);
      return node ? { ...member, version: kubeletVersionOf(node), isReady: isReady(node) } : [];
    });
  }
}

function reject(problem: string): never {
  throw new PeerApiError(409, `cannot upgrade: ${problem}`);
}

function rejectFile(cause: unknown): never {
  throw new PeerApiError(400, cause instanceof Error ? cause.message : String(cause), { cause });
}

function kubeletVersionOf({ status }: Node): string {
  return status?.nodeInfo?.kubeletVersion ?? "";
}

function isReady({ status }: Node): boolean {
  return status?.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false;
}
