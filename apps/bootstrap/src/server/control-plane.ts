import { isDeepStrictEqual } from "node:util";
import { serverUser, SERVERS_GROUP, type ClusterNodeObject } from "@cluster-os/api";
import type { ConfigUser } from "@cluster-os/config";
import { generationOf, type AuditEvent } from "@cluster-os/admission";
import type { AutopilotPlan } from "@cluster-os/election";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { LABELS_OF_SERVERS, type Distribution } from "@cluster-os/kubernetes";
import type { KubeClient, Node } from "@cluster-os/kube";
import { MAX_INDEX } from "@cluster-os/mesh";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError, type Clock, type Logger, type Rng, type Timeouts } from "@cluster-os/std";
import type { ClusterSettings } from "../cluster-settings.ts";
import { JoinSlot } from "../kubernetes/join-slot.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { View } from "../view.ts";
import { takeIndex } from "./admission/admissions.ts";
import { readPending } from "./admission/pending-nodes.ts";
import { JoinRequests } from "./admission/join-requests.ts";
import {
  Autopilot,
  type AutopilotOptions,
  type AutopilotView,
  type RolesStore,
} from "./autopilot/autopilot.ts";
import { eventsOf, type AutopilotChange } from "./autopilot/events.ts";
import { ConfigurationObject } from "./cluster-configuration.ts";
import { ClusterDns } from "./cluster-dns.ts";
import { ClusterObjects } from "./cluster-objects.ts";
import { AdmissionService, type Trust } from "./admission/admission-service.ts";
import { GatedTask, memoized, RARE_RESYNC_MS } from "./gated-task.ts";
import { install, readInstalled, readManifests } from "./installation.ts";
import { isInstallationDue } from "./installation-plan.ts";
import { openKube } from "./kube.ts";
import { HeldLease } from "./leadership.ts";
import type { MergeController, OtherClusters } from "./merge/controller.ts";
import { NodeEvents } from "./node-events.ts";
import { deleteFailedServers } from "./failed-servers.ts";
import { NodeRestoration } from "./node-restoration.ts";
import { createMergeController } from "./merge/create.ts";
import { AutopilotPace } from "./autopilot/pace.ts";
import { RolesObject } from "./autopilot/roles-object.ts";
import { UserSeeder } from "./user-seeder.ts";
import { CONTROL_LEASE, ServerWatches } from "./watches.ts";

/** A server's client certificate is reissued at each start of bootstrap, and then long before it expires. */
const KUBECONFIG_VALIDITY_HOURS = 24;
const KUBECONFIG_RENEWAL_MS = 12 * 3600 * 1000;
const AUDIT_RETRY_MS = 10_000;

export interface ControlPlaneOptions {
  readonly distribution: Distribution;
  readonly view: View;
  readonly self: NodeId;
  /** Path of this server's own kubeconfig (mode 0600). */
  readonly kubeconfigPath: string;
  /** Path of the manifests that the package installs into the cluster. */
  readonly manifestsPath: string;
  /** Whether this node's API server is ready. */
  readonly isReady: () => boolean;
  /** Asks a member to register its Kubernetes Node again. */
  readonly askToRegister: (nodeId: NodeId) => Promise<void>;
  readonly trust: Trust;
  readonly settings: ClusterSettings;
  /** The `users` of the config file. */
  readonly users?: readonly ConfigUser[] | undefined;
  readonly otherClusters: OtherClusters;
  readonly timeouts: Timeouts;
  /** Autopilot's inputs, and the function that publishes its decisions. */
  readonly autopilot: Omit<
    AutopilotOptions,
    "removeDeadMember" | "onChange" | "record" | "timeouts" | "clock" | "logger"
  >;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Runs a server's work against the Kubernetes API: it admits nodes, reconciles their objects and grants the etcd change lock. It
 * uses a dedicated identity (group cluster-os:servers) that is limited to this work.
 *
 * An idle pass makes one request on the leader, which renews the Lease, and none on the other servers.
 */
export class ControlPlane {
  readonly #options: ControlPlaneOptions;
  /** This server's watch caches. The leader's watches run only while it is the leader. */
  readonly watches: ServerWatches;
  readonly #joinRequests = new JoinRequests();
  #kube: KubeClient | undefined;
  #kubeOpenedAt = 0;
  /** The restore generation in which the client was opened. Data read in one generation is invalid in another. */
  #generation = 0;
  #slot: JoinSlot | undefined;
  #lease: HeldLease | undefined;
  #objects: ClusterObjects | undefined;
  #restoration: NodeRestoration | undefined;
  #dns: ClusterDns | undefined;
  #dnsError: string | undefined;
  #admission: AdmissionService | undefined;
  #events: NodeEvents | undefined;
  #configuration: ConfigurationObject | undefined;
  #userSeeder: UserSeeder | undefined;
  #roles: RolesObject | undefined;
  #merger: MergeController | undefined;
  readonly #autopilot: Autopilot;
  readonly #pace: AutopilotPace;
  readonly #autopilotNodes: AutopilotOptions["nodes"];
  readonly #tasks = {
    configuration: new GatedTask(),
    requests: new GatedTask(),
    admission: new GatedTask(RARE_RESYNC_MS),
    nodes: new GatedTask(),
  };
  /** The ClusterNodes that wait for approval or are to be revoked, and a value that changes with them. */
  #requests: { readonly nodes: readonly ClusterNodeObject[]; readonly revision: string } | undefined;
  #isLeader = false;
  #isRevoked = false;
  /** Whether this process has verified that its manifests, or newer ones, are installed. */
  #isInstalled = false;
  readonly #changes = new Notifier();
  #published: { readonly kube: KubeClient | undefined; readonly state: unknown } | undefined;
  /** Fires after {@link leads}, {@link kube}, {@link slot} or {@link autopilot} has changed. */
  readonly changed: Trigger = this.#changes.trigger;

  constructor(options: ControlPlaneOptions) {
    this.#options = options;
    const { distribution, view, timeouts, clock, logger } = options;
    this.#pace = new AutopilotPace(timeouts);
    this.watches = new ServerWatches(options);
    const { lease } = this.watches;
    lease.changed(() => {
      const { cached } = lease;
      if (cached) this.#lease?.observe(cached[0], clock.now());
    });
    this.#autopilotNodes = memoized(() => view.revision, options.autopilot.nodes);
    this.#autopilot = new Autopilot({
      ...options.autopilot,
      nodes: this.#autopilotNodes,
      removeDeadMember: (member, signal) => distribution.bury(member, signal),
      onChange: (change) => this.#onAutopilotChange(change),
      record: (event, at) => this.record(event, { at, by: "autopilot" }),
      timeouts,
      clock,
      logger,
    });
  }

  /** Autopilot's state on this server; undefined unless this node is a ready server. */
  get autopilot(): AutopilotView | undefined {
    return this.#options.isReady() ? this.#autopilot.view : undefined;
  }

  /** Whether this ready server holds the control Lease. */
  get leads(): boolean {
    return this.#options.isReady() && this.#isLeader;
  }

  /** Returns autopilot's plan for the case that this node retires as a server; undefined while that is unknown. */
  planRetirement(mayReduce: boolean): AutopilotPlan | undefined {
    const { isReady, self } = this.#options;
    this.#pace.wake(this.#options.clock.now());
    return isReady() ? this.#autopilot.planRetirement(self, mayReduce) : undefined;
  }

  /** The API client; undefined unless this node is a ready server. */
  get kube(): KubeClient | undefined {
    const { isReady, view } = this.#options;
    return isReady() && this.#generation === generationOf(view.rolesEpoch) ? this.#kube : undefined;
  }

  get slot(): JoinSlot | undefined {
    return this.kube && this.#slot;
  }

  /** Queues a node's join request for the next reconcile pass. */
  requestJoin(nodeId: NodeId, hasJoinKey: boolean): void {
    this.#joinRequests.add(nodeId, hasJoinKey);
  }

  /** The admission service, for administrators' requests. Throws like {@link requireKube}. */
  get admission(): AdmissionService {
    this.requireKube();
    // Created together with the API client.
    return this.#admission as AdmissionService;
  }

  /** Returns the API client. Throws a PeerApiError if this node is not a server (409) or its API is not ready (503). */
  requireKube(): KubeClient {
    const { view, self } = this.#options;
    if (!view.isServer(self)) {
      const names = view.servers.filter((server) => !view.isRevoked(server)).map(nodeName);
      throw new PeerApiError(409, `only a server can do this; run the command on ${names.join(" or ")}`);
    }
    const { kube } = this;
    if (kube) return kube;
    throw new PeerApiError(
      503,
      "this server's Kubernetes API, which stores the result, is not responding yet",
    );
  }

  /** Appends to the audit log an action that this server performs or authorizes. Does nothing unless it is a ready server. */
  async record(event: AuditEvent, { by, at = this.#options.clock.wallTime() }: { by: string; at?: number }) {
    const server = nodeName(this.#options.self);
    if (this.kube) await this.#admission?.appendAudit([{ event, at, by: `${by}, on ${server}` }]);
  }

  /** Runs one reconcile pass. The watches run until `signal` is aborted, or a pass finds that this node is not a ready server. */
  async round(signal: AbortSignal): Promise<void> {
    // Adding the same listener again has no effect.
    signal.addEventListener("abort", this.#stopWatches);
    try {
      if (this.#options.isReady()) await this.#reconcile(signal);
    } finally {
      if (signal.aborted || !this.kube) this.#stopWatches();
      this.#publish();
    }
  }

  readonly #stopWatches = (): void => this.watches.stop();

  #publish(): void {
    const { kube, leads, autopilot } = this;
    const state = { leads, autopilot: autopilot && { ...autopilot, at: 0 } };
    const before = this.#published;
    if (before && before.kube === kube && isDeepStrictEqual(before.state, state)) return;
    this.#published = { kube, state };
    this.#changes.notify();
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const kube = await this.#open(signal);
    const { view, settings, trust } = this.#options;
    this.watches.run(kube, this.#isLeader ? "leader" : "follower");
    await this.#followConfiguration();
    await this.#joinRequests.decide({
      isOpen: settings.isOpen,
      admit: async (nodeId) => trust.admit(nodeId, await takeIndex(kube, nodeId, MAX_INDEX, view.roster())),
      requestApproval: (nodeId) => this.#admission?.pendingNodes.enqueue(nodeId),
    });
    await this.#admission?.pendingNodes.publish(this.#options.clock.wallTime());
    await this.#lead(kube, signal);
    await this.#reconcileDns();
  }

  /**
   * The settings' listeners take every read as proof that the API works. So the cache counts as a read only while Lease
   * renewals arrive. Admitting a node never depends on the cache.
   */
  async #followConfiguration(): Promise<void> {
    const now = this.#options.clock.now();
    const task = this.#tasks.configuration;
    const { cached } = this.watches.configuration;
    if (cached && this.#lease?.isSeenRenewed(now) && !this.#joinRequests.hasKeyHolders)
      await this.#configuration?.follow(cached[0]);
    else task.reset();
    await task.run([], now, async () => this.#configuration?.read());
  }

  /** A failure must not delay the next pass, in which the leader renews its Lease. */
  async #reconcileDns(): Promise<void> {
    const { clock, logger } = this.#options;
    try {
      await this.#dns?.round(clock.now(), this.#isLeader);
    } catch (cause) {
      const error = describeError(cause);
      if (error !== this.#dnsError)
        logger.warn("could not update the cluster's DNS; trying again", { error });
      this.#dnsError = error;
    }
  }

  /** Acquires or renews the control Lease. Only its holder writes cluster-wide state. */
  async #lead(kube: KubeClient, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    if (this.#isRevoked) return;
    const isLeader = (await this.#lease?.tryHold(clock.now(), clock.wallTime())) ?? false;
    if (isLeader !== this.#isLeader)
      logger.info(
        isLeader
          ? "this server now leads the control plane"
          : "this server no longer leads the control plane",
      );
    if (isLeader && !this.#isLeader) {
      // An older leader may have installed its own objects meanwhile.
      this.#isInstalled = false;
      this.#objects?.restart();
      this.#restoration?.restart();
      this.#admission?.restart();
      this.#merger?.restart();
      for (const task of Object.values(this.#tasks)) task.reset();
    }
    this.#isLeader = isLeader;
    this.watches.run(kube, isLeader ? "leader" : "follower");
    // Before the slower work, which must not delay the replacement of a failed server.
    await this.#reconcileRoles(isLeader, signal);
    if (!isLeader) return;
    if (!(await this.#reconcileAdmissions(kube))) return this.#resign();
    // First, because a server can grant agents only the permissions that the installation grants to servers.
    if (!this.#isInstalled)
      await this.#install().catch((error: unknown) => {
        logger.warn("cannot install the cluster's objects; trying again", { error: describeError(error) });
      });
    await this.#reconcileNodes(signal);
    await this.#merger?.round();
    await this.#configuration?.reconcile(this.#autopilot.view, clock.wallTime(), this.#merger?.status);
    await this.#userSeeder?.round();
  }

  /**
   * Admissions and revocations are security decisions, so they read from the API. The caches only signal when to do that. Returns
   * false if this server is revoked.
   */
  async #reconcileAdmissions(kube: KubeClient): Promise<boolean> {
    const { view, trust, clock } = this.#options;
    const { clusterNodes, revocations, joinKeys } = this.watches;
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
      isMember = (await this.#admission?.round(clock.wallTime())) !== false;
      // A revocation can wait for etcd's health, which has no event.
      const isUnfinished = this.#requests?.nodes.some(
        ({ spec }) => spec?.admission === "Revoked" || spec?.admission === "Approved",
      );
      if (isUnfinished || !isMember) return 0;
      return this.#admission?.isAuditBehind ? this.#options.timeouts.ms(AUDIT_RETRY_MS) : undefined;
    });
    return isMember;
  }

  async #reconcileNodes(signal: AbortSignal): Promise<void> {
    const { view, clock } = this.#options;
    const { nodes, clusterNodes } = this.watches;
    const exposedBy = this.#admission?.revocations.exposedBy.join();
    const inputs = [nodes.revision, clusterNodes.revision, exposedBy, this.#isInstalled, ...view.revision];
    await this.#tasks.nodes.run(inputs, clock.now(), async () => {
      const found = (await this.#objects?.round(clock.wallTime())) ?? [];
      const nextDeadlineMs = await this.#restoration?.round(found, clock.now());
      return (await this.#deleteFailedServers(found, signal)) ? 0 : nextDeadlineMs;
    });
  }

  #deleteFailedServers(nodes: readonly Node[], signal: AbortSignal): Promise<boolean> {
    const { view, autopilot, distribution, timeouts, logger } = this.#options;
    return deleteFailedServers(nodes, {
      openAsAdmin: () => openKube(distribution.adminKubeconfig(), timeouts),
      failedWorkers: () =>
        this.#autopilotNodes()
          .filter(({ nodeId, isFailed }) => isFailed && !view.isServer(nodeId))
          .map(({ nodeId }) => nodeName(nodeId)),
      etcdMembers: async () => (await autopilot.etcdMembers(signal)).map(({ name }) => name),
      logger,
    });
  }

  /** Gives up leadership because this server is revoked. The next leader removes it. */
  async #resign(): Promise<void> {
    this.#isRevoked = true;
    this.#isLeader = false;
    await this.#lease?.release();
  }

  async #reconcileRoles(isLeader: boolean, signal: AbortSignal): Promise<void> {
    const { view } = this.#options;
    const roles = this.#roles;
    if (!roles || !view.epoch.isEstablished) return;
    const { autopilot, clock } = this.#options;
    const { watches } = this;
    // The leader publishes its plan in the ClusterConfiguration, which tells a follower that nodes have changed.
    const ofNodes = isLeader ? [watches.nodes, watches.clusterNodes] : [];
    const revisions = [watches.roles, watches.retiring, watches.configuration, ...ofNodes].map(
      ({ revision }) => revision,
    );
    const inputs = [this.#autopilotNodes(), autopilot.known(), autopilot.policy(), revisions];
    if (this.#pace.skips(isLeader, this.#autopilot.view, inputs, clock.now())) return;
    const known = () => ({ epoch: view.rolesEpoch, servers: view.servers });
    let reads = 0;
    const store: RolesStore = {
      listEveryMs: this.#listEveryMs(isLeader),
      // A second read checks the plan before a server is removed, and must come from the API.
      read: async () => ((reads += 1) === 1 ? roles.cached(known()) : undefined) ?? roles.read(known()),
      decide: (next) => roles.decide(next),
      retiring: () => roles.retiring(),
      kubelets: () => roles.kubelets(),
      zones: () => roles.zones(),
      workersOnly: () => roles.workersOnly(),
    };
    try {
      await this.#autopilot.round(store, isLeader, signal);
    } catch (error) {
      // The leader's other work does not depend on autopilot.
      this.#options.logger.warn("autopilot reconciliation failed", { error: describeError(error) });
    }
  }

  /** Lists of all nodes are free for the leader, which caches them. An idle follower rarely repeats them. */
  #listEveryMs(isLeader: boolean): number | undefined {
    const { nodes, clusterNodes } = this.watches;
    if (isLeader) return nodes.cached && clusterNodes.cached ? 0 : undefined;
    const last = this.#autopilot.view;
    // Evaluated as of the previous pass, so that at least one list follows every change.
    return last && this.#pace.isIdle(last, last.at) ? RARE_RESYNC_MS : undefined;
  }

  async #onAutopilotChange(change: AutopilotChange): Promise<void> {
    // Release the lock of a withdrawn candidate, so that it does not block other promotions.
    if (change.action.kind === "withdraw") await this.#slot?.release(change.action.nodeId);
    for (const event of eventsOf(change)) await this.#events?.emit(event.node, event.act);
  }

  /** Installs the package's manifests if they are due. After a package upgrade, the first upgraded leader does this. */
  async #install(): Promise<void> {
    const { distribution, manifestsPath, logger } = this.#options;
    const manifests = await readManifests(manifestsPath);
    const installed = this.#kube && (await readInstalled(this.#kube));
    if (isInstallationDue(installed, manifests)) {
      logger.info("installing the cluster's objects", {
        version: manifests.version,
        digest: manifests.digest,
        installed,
      });
      await createBaseObjects(distribution, manifestsPath, this.#options.timeouts);
    }
    this.#isInstalled = true;
  }

  async #open(signal: AbortSignal): Promise<KubeClient> {
    const { clock, rng, distribution, self, kubeconfigPath, view, logger } = this.#options;
    if (this.kube && clock.now() - this.#kubeOpenedAt < KUBECONFIG_RENEWAL_MS) return this.kube;
    // Their events must not reach the new Lease: after a restore they come from another etcd.
    this.watches.stop();
    const generation = generationOf(view.rolesEpoch);
    const request = {
      commonName: serverUser(nodeName(self)),
      organizations: [SERVERS_GROUP],
      validityHours: KUBECONFIG_VALIDITY_HOURS,
      path: kubeconfigPath,
    };
    await distribution.issueKubeconfig(request, signal);
    const kube = await openKube(kubeconfigPath, this.#options.timeouts);
    const { addressPlan } = view;
    if (!addressPlan) throw new Error("a server without an address plan");
    const roster = () => view.roster();
    const deadline = () => this.#options.timeouts.signal(30_000);
    const removeMember = (name: string) => distribution.removeMember(name, deadline());
    const holder = nodeName(self);
    const events = new NodeEvents({ kube, instance: holder, clock, rng, logger });
    this.#events = events;
    const { watches } = this;
    this.#roles = new RolesObject(kube, watches);
    this.#objects = new ClusterObjects({
      kube,
      watches,
      events,
      addressPlan,
      roster,
      isServer: (nodeId) => view.isServer(nodeId),
      configuredZones: () =>
        new Map(view.members().map(({ member }) => [member.nodeId, member.description?.zone])),
      exposedBy: () => this.#admission?.revocations.exposedBy ?? [],
      removeMember,
      logger,
    });
    this.#restoration = new NodeRestoration({
      ...this.#options,
      kube,
      readyMembers: () => view.readyMembers(view.epoch.epoch).map(({ member }) => member.nodeId),
      readyServers: () => view.readyServers(view.epoch.epoch),
      // A k3s server labels its own Node when it starts.
      serverLabels: distribution.name === "kubeadm" ? LABELS_OF_SERVERS : [],
    });
    this.#dns = new ClusterDns({
      ...this.#options,
      kube,
      watches,
      revision: () => view.revision,
      self: holder,
      addressPlan,
      nameservers: () => distribution.nameservers(),
      servers: () => view.servers.filter((id) => view.find(id)?.member.status !== "failed").map(nodeName),
      nodes: () => view.nodeAddresses(),
    });
    this.#admission = new AdmissionService({
      kube,
      trust: this.#options.trust,
      view,
      self,
      events,
      etcdMembers: async () => (await distribution.status(this.#options.timeouts.signal(4_000))).etcdMembers,
      removeMember,
      removeVoter: (name) => distribution.removeVoter(name, deadline()),
      rng,
      logger,
    });
    this.#merger = createMergeController({
      ...this.#options,
      kube,
      events,
      self: holder,
      clusterId: this.#admission.clusterId,
      others: this.#options.otherClusters,
      nodeCount: () => roster().length,
      needsApproval: () => !this.#options.settings.isOpen,
    });
    this.#lease = new HeldLease({
      kube,
      ...CONTROL_LEASE,
      holder,
      durationSeconds: this.#options.timeouts.seconds(8),
    });
    this.#slot = new JoinSlot(kube, clock);
    this.#configuration = new ConfigurationObject({ kube, settings: this.#options.settings, logger });
    this.#userSeeder = new UserSeeder({ kube, users: this.#options.users ?? [], logger });
    // Read the settings before anything depends on them.
    await this.#configuration.read();
    this.#isLeader = false;
    this.#isInstalled = false;
    this.#generation = generation;
    this.#kubeOpenedAt = clock.now();
    this.#kube = kube;
    return kube;
  }
}

/**
 * Installs the namespace, the CRDs, the RBAC objects of the servers' bootstrap and the package's manifests. The initialiser calls
 * it, and so does the leader after an upgrade. It uses the administrator's kubeconfig, because only that can grant new
 * permissions.
 */
export async function createBaseObjects(
  distribution: Distribution,
  manifestsPath: string,
  timeouts: Timeouts,
): Promise<void> {
  using kube = await openKube(distribution.adminKubeconfig(), timeouts);
  await install(kube, await readManifests(manifestsPath), timeouts);
}
