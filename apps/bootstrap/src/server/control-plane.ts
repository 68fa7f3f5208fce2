import { isDeepStrictEqual } from "node:util";
import { serverUser, SERVERS_GROUP } from "@cluster-os/api";
import { generationOf, type AuditEvent } from "@cluster-os/admission";
import type { AutopilotPlan } from "@cluster-os/election";
import { nodeName, type NodeId } from "@cluster-os/identity";
import type { KubeClient } from "@cluster-os/kube";
import { MAX_INDEX } from "@cluster-os/mesh";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError } from "@cluster-os/std";
import type { JoinSlot } from "../kubernetes/join-slot.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import { takeIndex } from "./admission/admissions.ts";
import { JoinRequests } from "./admission/join-requests.ts";
import type { AutopilotView } from "./autopilot/autopilot.ts";
import type { AdmissionService } from "./admission/admission-service.ts";
import { GatedTask } from "./gated-task.ts";
import { openKube } from "./kube.ts";
import { ServerWatches } from "./watches.ts";
import { AutopilotRunner } from "./autopilot-runner.ts";
import { createComponents, type Components } from "./components.ts";
import type { ControlPlaneOptions } from "./control-plane-options.ts";
import { LeaderTasks } from "./leader-tasks.ts";

/** A server's client certificate is reissued at each start of bootstrap, and then long before it expires. */
const KUBECONFIG_VALIDITY_HOURS = 24;
const KUBECONFIG_RENEWAL_MS = 12 * 3600 * 1000;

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
  #dnsError: string | undefined;
  #components: Components | undefined;
  readonly #autopilot: AutopilotRunner;
  readonly #leaderTasks: LeaderTasks;
  readonly #configurationTask = new GatedTask();
  #isLeader = false;
  #isRevoked = false;
  readonly #changes = new Notifier();
  #published: { readonly kube: KubeClient | undefined; readonly state: unknown } | undefined;
  /** Fires after {@link leads}, {@link kube}, {@link slot} or {@link autopilot} has changed. */
  readonly changed: Trigger = this.#changes.trigger;

  constructor(options: ControlPlaneOptions) {
    this.#options = options;
    const { clock } = options;
    this.watches = new ServerWatches(options);
    const { lease } = this.watches;
    lease.changed(() => {
      const { cached } = lease;
      if (cached) this.#components?.lease.observe(cached[0], clock.now());
    });
    const components = (): Components | undefined => this.#components;
    this.#autopilot = new AutopilotRunner(options, this.watches, components, (event, at) =>
      this.record(event, { at, by: "autopilot" }),
    );
    this.#leaderTasks = new LeaderTasks(options, this.watches, components, this.#autopilot);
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
    return this.#autopilot.planRetirement(mayReduce);
  }

  /** The API client; undefined unless this node is a ready server. */
  get kube(): KubeClient | undefined {
    const { isReady, view } = this.#options;
    return isReady() && this.#generation === generationOf(view.rolesEpoch) ? this.#kube : undefined;
  }

  get slot(): JoinSlot | undefined {
    return this.kube && this.#components?.slot;
  }

  /** Queues a node's join request for the next reconcile pass. */
  requestJoin(nodeId: NodeId, hasJoinKey: boolean): void {
    this.#joinRequests.add(nodeId, hasJoinKey);
  }

  /** The admission service, for administrators' requests. Throws like {@link requireKube}. */
  get admission(): AdmissionService {
    this.requireKube();
    // Created together with the API client.
    return this.#components?.admission as AdmissionService;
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
    if (this.kube) await this.#components?.admission.appendAudit([{ event, at, by: `${by}, on ${server}` }]);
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
      requestApproval: (nodeId) => this.#components?.admission.pendingNodes.enqueue(nodeId),
    });
    await this.#components?.admission.pendingNodes.publish(this.#options.clock.wallTime());
    await this.#lead(kube, signal);
    await this.#reconcileDns();
  }

  /**
   * The settings' listeners take every read as proof that the API works. So the cache counts as a read only while Lease
   * renewals arrive. Admitting a node never depends on the cache.
   */
  async #followConfiguration(): Promise<void> {
    const now = this.#options.clock.now();
    const task = this.#configurationTask;
    const { cached } = this.watches.configuration;
    if (cached && this.#components?.lease.isSeenRenewed(now) && !this.#joinRequests.hasKeyHolders)
      await this.#components?.configuration.follow(cached[0]);
    else task.reset();
    await task.run([], now, async () => this.#components?.configuration.read());
  }

  /** A failure must not delay the next pass, in which the leader renews its Lease. */
  async #reconcileDns(): Promise<void> {
    const { clock, logger } = this.#options;
    try {
      await this.#components?.dns.round(clock.now(), this.#isLeader);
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
    const isLeader = (await this.#components?.lease.tryHold(clock.now(), clock.wallTime())) ?? false;
    if (isLeader !== this.#isLeader)
      logger.info(
        isLeader
          ? "this server now leads the control plane"
          : "this server no longer leads the control plane",
      );
    if (isLeader && !this.#isLeader) {
      this.#leaderTasks.restart();
      this.#configurationTask.reset();
    }
    this.#isLeader = isLeader;
    this.watches.run(kube, isLeader ? "leader" : "follower");
    // Before the slower work, which must not delay the replacement of a failed server.
    await this.#autopilot.round(isLeader, signal);
    if (!isLeader) return;
    if (!(await this.#leaderTasks.round(kube, signal))) await this.#resign();
  }

  /** Gives up leadership because this server is revoked. The next leader removes it. */
  async #resign(): Promise<void> {
    this.#isRevoked = true;
    this.#isLeader = false;
    await this.#components?.lease.release();
  }

  async #open(signal: AbortSignal): Promise<KubeClient> {
    const { clock, distribution, self, kubeconfigPath, view } = this.#options;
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
    this.#components = createComponents(this.#options, kube, this.watches);
    // Read the settings before anything depends on them.
    await this.#components.configuration.read();
    this.#isLeader = false;
    this.#generation = generation;
    this.#kubeOpenedAt = clock.now();
    this.#kube = kube;
    return kube;
  }
}
