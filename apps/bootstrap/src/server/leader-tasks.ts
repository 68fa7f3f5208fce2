import type { ClusterNodeObject } from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import type { KubeClient, Node } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { readPending } from "./admission/pending-nodes.ts";
import { GatedTask, RARE_RESYNC_MS } from "./gated-task.ts";
import { readInstalled, readManifests } from "./installation.ts";
import { isInstallationDue } from "./installation-plan.ts";
import { openKube } from "./kube.ts";
import { deleteFailedServers } from "./failed-servers.ts";
import type { ServerWatches } from "./watches.ts";
import type { AutopilotRunner } from "./autopilot-runner.ts";
import type { Components } from "./components.ts";
import type { ControlPlaneOptions } from "./control-plane-options.ts";
import { createBaseObjects } from "./base-objects.ts";

const AUDIT_RETRY_MS = 10_000;

/** The work that only the holder of the control Lease does. */
export class LeaderTasks {
  readonly #options: ControlPlaneOptions;
  readonly #watches: ServerWatches;
  readonly #components: () => Components | undefined;
  readonly #autopilot: AutopilotRunner;
  readonly #tasks = {
    requests: new GatedTask(),
    admission: new GatedTask(RARE_RESYNC_MS),
    nodes: new GatedTask(),
  };
  /** The ClusterNodes that wait for approval or are to be revoked, and a value that changes with them. */
  #requests: { readonly nodes: readonly ClusterNodeObject[]; readonly revision: string } | undefined;
  /** Whether this process has verified that its manifests, or newer ones, are installed. */
  #isInstalled = false;

  constructor(
    options: ControlPlaneOptions,
    watches: ServerWatches,
    components: () => Components | undefined,
    autopilot: AutopilotRunner,
  ) {
    this.#options = options;
    this.#watches = watches;
    this.#components = components;
    this.#autopilot = autopilot;
  }

  /** Discards what earlier passes found. Call it when this server becomes the leader. */
  restart(): void {
    // An older leader may have installed its own objects meanwhile.
    this.#isInstalled = false;
    this.#components()?.objects.restart();
    this.#components()?.restoration.restart();
    this.#components()?.admission.restart();
    this.#components()?.mergeController.restart();
    for (const task of Object.values(this.#tasks)) task.reset();
  }

  /** Runs one reconcile pass. Returns false if this server is revoked. */
  async round(kube: KubeClient, signal: AbortSignal): Promise<boolean> {
    const { clock, logger } = this.#options;
    if (!(await this.#reconcileAdmissions(kube))) return false;
    // First, because a server can grant agents only the permissions that the installation grants to servers.
    if (!this.#isInstalled)
      await this.#install(kube).catch((error: unknown) => {
        logger.warn("cannot install the cluster's objects; trying again", { error: describeError(error) });
      });
    await this.#reconcileNodes(signal);
    await this.#components()?.mergeController.round();
    await this.#components()?.configuration.reconcile(
      this.#autopilot.view,
      clock.wallTime(),
      this.#components()?.mergeController.status,
    );
    await this.#components()?.userSeeder.round();
    return true;
  }

  /**
   * Admissions and revocations are security decisions, so they read from the API. The caches only signal when to do that. Returns
   * false if this server is revoked.
   */
  async #reconcileAdmissions(kube: KubeClient): Promise<boolean> {
    const { view, trust, clock } = this.#options;
    const { clusterNodes, revocations, joinKeys } = this.#watches;
    await this.#tasks.requests.run([clusterNodes.revision], clock.now(), async () => {
      const nodes = (await clusterNodes.list(kube)).filter(
        (node) => node.spec?.admission === "Revoked" || readPending(node) !== undefined,
      );
      this.#requests = { nodes, revision: JSON.stringify(nodes) };
    });
    const inputs = [
      this.#requests?.revision,
      revocations.revision,
      joinKeys.revision,
      view.rosterRevision,
      trust.dissolutions().length,
      trust.activeJoinKey()?.sequence,
      trust.authoritySeed() !== undefined,
      JSON.stringify(trust.ringKey()),
    ];
    let isMember = true;
    await this.#tasks.admission.run(inputs, clock.now(), async () => {
      isMember = (await this.#components()?.admission.round(clock.wallTime())) !== false;
      // A revocation can wait for etcd's health, which has no event.
      const isUnfinished = this.#requests?.nodes.some(
        ({ spec }) => spec?.admission === "Revoked" || spec?.admission === "Approved",
      );
      if (isUnfinished || !isMember) return 0;
      return this.#components()?.admission.isAuditBehind
        ? this.#options.timeouts.ms(AUDIT_RETRY_MS)
        : undefined;
    });
    return isMember;
  }

  async #reconcileNodes(signal: AbortSignal): Promise<void> {
    const { view, clock } = this.#options;
    const { nodes, clusterNodes } = this.#watches;
    const exposedBy = this.#components()?.admission.revocations.exposedBy.join();
    const awaited = this.#options.awaited?.().join();
    const inputs = [
      nodes.revision,
      clusterNodes.revision,
      exposedBy,
      awaited,
      this.#isInstalled,
      ...view.revision,
    ];
    await this.#tasks.nodes.run(inputs, clock.now(), async () => {
      const found = (await this.#components()?.objects.round(clock.wallTime())) ?? [];
      const nextDeadlineMs = await this.#components()?.restoration.round(found, clock.now());
      return (await this.#deleteFailedServers(found, signal)) ? 0 : nextDeadlineMs;
    });
  }

  #deleteFailedServers(nodes: readonly Node[], signal: AbortSignal): Promise<boolean> {
    const { view, autopilot, distribution, timeouts, logger } = this.#options;
    return deleteFailedServers(nodes, {
      openAsAdmin: () => openKube(distribution.adminKubeconfig(), timeouts),
      failedWorkers: () =>
        this.#autopilot
          .nodes()
          .filter(({ nodeId, isFailed }) => isFailed && !view.isServer(nodeId))
          .map(({ nodeId }) => nodeName(nodeId)),
      etcdMembers: async () => (await autopilot.etcdMembers(signal)).map(({ name }) => name),
      logger,
    });
  }

  /** Installs the package's manifests if they are due. After a package upgrade, the first upgraded leader does this. */
  async #install(kube: KubeClient): Promise<void> {
    const { distribution, manifestsPath, mayRollBack, logger } = this.#options;
    const manifests = await readManifests(manifestsPath);
    const installed = await readInstalled(kube);
    if (isInstallationDue(installed, manifests)) {
      // Manifests are never downgraded, and no other node may have their images.
      if (await mayRollBack()) return;
      logger.info("installing the cluster's objects", {
        version: manifests.version,
        digest: manifests.digest,
        installed,
      });
      await createBaseObjects(distribution, manifestsPath, this.#options.timeouts);
    }
    this.#isInstalled = true;
  }
}
