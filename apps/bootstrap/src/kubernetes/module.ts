import { nextGeneration } from "@cluster-os/admission";
import type { KubernetesState, Problem } from "@cluster-os/api";
import { parsePortRange } from "@cluster-os/firewall";
import { directoryChanged, systemUnits } from "@cluster-os/host";
import {
  K3S_UNITS,
  PATHS,
  UNITS,
  type KubernetesStatus,
  type NodePlacement,
  type RestoreSource,
} from "@cluster-os/kubernetes";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { StatusProbe } from "../control-plane/status-probe.ts";
import type { FirewallModule } from "../firewall/module.ts";
import type { MeshModule } from "../mesh/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { PeerHandler } from "../peer-api/protocol.ts";
import type { Role } from "../protocol/description.ts";
import { createBaseObjects } from "../server/base-objects.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { AGENT_UNIT } from "../settings.ts";
import type { TimeModule } from "../time/module.ts";
import { delayed, recording } from "../triggers.ts";
import type { UpgradeModule } from "../upgrades/module.ts";
import { OperationRecordFile } from "./operation-record.ts";
import { balancedServers } from "./balanced-servers.ts";
import { KubernetesController } from "./controller.ts";
import { liveServers, observeKubernetes, placementOf, unreadyServers } from "./observe.ts";
import { LastingError } from "./lasting-error.ts";
import { OtherServers } from "./other-servers.ts";
import { ownSlot } from "./own-slot.ts";
import { kubernetesPeriodMs } from "./pace.ts";
import { Readmission } from "./readmission.ts";
import { REGISTER_TOPIC, Registration } from "./registration.ts";
import { Renewal } from "./renewal.ts";
import { readRestorationId, restorationId } from "./restoration.ts";
import { SlotReleaser } from "./slot-releaser.ts";

/** Lets a package upgrade or an administrator restart a unit undisturbed. */
const HOST_CHANGE_MS = 5_000;

interface Dependencies {
  readonly mesh: MeshModule;
  readonly firewall: FirewallModule;
  readonly time: TimeModule;
  readonly controlPlane: ControlPlane;
  readonly probe: StatusProbe;
  readonly upgrade: UpgradeModule;
}

/**
 * Turns this node into the Kubernetes server or worker that it was elected to be, and maintains it. One loop runs all operations,
 * so none overlap.
 */
export class KubernetesModule implements Module {
  readonly loops: readonly LoopSpec[];
  readonly peerHandlers: Readonly<Record<string, PeerHandler>>;
  readonly #context: ModuleContext;
  readonly #modules: Dependencies;
  readonly #requests = new Notifier();
  readonly #others: OtherServers;
  readonly #slot: SlotReleaser;
  readonly #renewal: Renewal;
  readonly #readmission: Readmission;
  readonly #registration: Registration;
  readonly #controller: KubernetesController;
  readonly #error = new LastingError();
  #mayLackRules = false;
  #repairMs = RESYNC_MS;

  constructor(context: ModuleContext, modules: Dependencies) {
    const { self, view, feed, peers, distribution, timeouts, steps, clock, logger } = context;
    const { controlPlane, time } = modules;
    this.#context = context;
    this.#modules = modules;
    this.#others = new OtherServers({
      self,
      view,
      peers,
      timeouts,
      onSlot: () => this.#slot.cancel(),
      storeAuthority: (seed) => feed({ kind: "authority", seed }),
    });
    this.#slot = new SlotReleaser({
      requestRelease: (server, signal) => this.#others.releaseSlot(server, signal),
      servers: () => liveServers(view, self).map(({ nodeId }) => nodeId),
      clock,
      logger,
    });
    const certificates = {
      distribution,
      isClockRight: (signal: AbortSignal) => time.clocks.agrees(signal),
      step: (name: string) => steps.reach(name),
      timeouts,
      clock,
    };
    this.#renewal = new Renewal({
      ...certificates,
      slot: ownSlot(() => controlPlane.slot, self),
      record: async (at) => {
        if (!controlPlane.kube) throw new Error("this server's Kubernetes API is not available");
        await controlPlane.record({ kind: "renewal", nodeId: self, at }, { by: "renewal", at });
      },
      logger: logger.child({ part: "renewal" }),
    });
    this.#readmission = new Readmission({
      ...certificates,
      placement: () => this.#placement,
      readyServer: () => this.#others.ready,
      requestCredentials: (from, signal) =>
        this.#others.requestCredentials(from, "worker", "readmit", signal),
      logger: logger.child({ part: "readmission" }),
    });
    this.#registration = new Registration({
      distribution,
      isServer: (nodeId) => view.isServer(nodeId),
      logger: logger.child({ part: "kubernetes" }),
    });
    this.#controller = this.#createController();
    this.loops = [
      { name: "kubernetes", triggers: this.#triggers(), round: (signal) => this.#observedRound(signal) },
    ];
    this.peerHandlers = { [REGISTER_TOPIC]: this.#registration.handler };
  }

  get state(): KubernetesState {
    return this.#controller.state;
  }

  /** What keeps this node from joining or from running Kubernetes, and needs an administrator. */
  get joinProblems(): readonly Problem[] {
    const ofVersion = this.state === "waiting" ? this.#modules.upgrade.join.problems : [];
    return ofVersion.length > 0 ? ofVersion : this.#error.problems(this.settledRole !== undefined);
  }

  /** The role that this node has in Kubernetes; undefined before it has joined, and during a role change. */
  get settledRole(): Role | undefined {
    return this.#controller.role;
  }

  /** {@link settledRole}, or else the role that this node was elected to. */
  get role(): Role {
    const { view, self } = this.#context;
    return this.#controller.role ?? (view.isServer(self) ? "server" : "worker");
  }

  /** The status in the last pass; undefined before this node has joined. */
  get status(): KubernetesStatus | undefined {
    return this.#controller.status;
  }

  /** The source of the etcd restore in progress, if there is one. */
  get restoringFrom(): string | undefined {
    const request = this.#controller.restoring;
    return request && readRestorationId(request.id).source;
  }

  /** Restores etcd with this node as its only member, in a new generation. Resolves when the restore is complete. */
  restore(source: RestoreSource, name: string): Promise<void> {
    const generation = nextGeneration(this.#context.view.rolesEpoch);
    const restored = this.#controller.restore({ id: restorationId({ generation, source: name }), source });
    this.#requests.notify();
    return restored;
  }

  /** Removes Kubernetes from this node. Stop the loops first. */
  leave(signal: AbortSignal): Promise<void> {
    return this.#controller.leave(signal);
  }

  /** Like {@link leave}, for a cluster that no longer exists. A server's data is archived. */
  abandon(signal: AbortSignal): Promise<void> {
    return this.#controller.abandon(signal);
  }

  /** Stops Kubernetes on this node, and deletes nothing. Stop the loops first. */
  async halt(signal: AbortSignal): Promise<void> {
    await this.#context.agent.stop(signal);
    await this.#context.distribution.halt(signal);
  }

  #triggers(): readonly Trigger[] {
    const { self, view, viewChanged } = this.#context;
    const { mesh, firewall, probe, upgrade } = this.#modules;
    const membership = () => [
      observeKubernetes(view, self, true),
      balancedServers(view),
      liveServers(view, self),
    ];
    const units = [UNITS.containerd, UNITS.balancer, UNITS.kubelet, ...Object.values(K3S_UNITS), AGENT_UNIT];
    const hostChanged = anyOf(systemUnits.changed(...units), directoryChanged(PATHS.cniDirectory));
    const rulesDeleted = this.#context.firewall.events?.podRulesDamaged;
    return [
      distinct(viewChanged, membership),
      mesh.changed,
      probe.suspected,
      firewall.openPortsChanged,
      upgrade.node.changed,
      this.#registration.requested,
      this.#requests.trigger,
      delayed(hostChanged, HOST_CHANGE_MS),
      ...(rulesDeleted ? [recording(rulesDeleted, () => (this.#mayLackRules = true))] : []),
    ];
  }

  async #observedRound(signal: AbortSignal): Promise<number> {
    try {
      const nextMs = await this.#round(signal);
      this.#error.succeeded(this.settledRole !== undefined);
      return nextMs;
    } catch (error) {
      this.#error.failed(error, this.#context.clock.now());
      throw error;
    }
  }

  async #round(signal: AbortSignal): Promise<number> {
    const { distribution, view, timeouts, clock } = this.#context;
    const { mesh, time, upgrade } = this.#modules;
    await distribution.prepare(signal);
    if (mesh.mtu() !== undefined && view.selfAddress !== undefined)
      await distribution.setServers(this.#placement);
    await this.#controller.round(signal);
    await this.#slot.release(signal);
    return kubernetesPeriodMs({
      awaitsClocks: time.clocks.isIncomplete,
      isBusy:
        this.state !== "ready" ||
        this.#controller.isRoleChangePending ||
        this.#slot.isPending ||
        upgrade.node.isPending,
      certificatesMs: Math.min(this.#renewal.dueAt, this.#readmission.dueAt) - clock.now(),
      status: this.status,
      servers: view.servers.length,
      repairMs: this.#repairMs,
      timeouts,
    });
  }

  /** Runs in each pass on a node that has joined. */
  async #maintain(status: KubernetesStatus, signal: AbortSignal): Promise<void> {
    const { self, view, distribution } = this.#context;
    const { firewall, upgrade } = this.#modules;
    const openPorts = firewall.openPorts().flatMap((text) => parsePortRange(text) ?? []);
    const mayLackRules = this.#mayLackRules;
    this.#mayLackRules = false;
    this.#repairMs = (await distribution.repair(openPorts, signal, mayLackRules)) ?? RESYNC_MS;
    await this.#registration.round(this.state === "ready", signal);
    if (status.isEtcdFull) await distribution.makeRoom(signal);
    // Before the renewal, because the kubelet restarts the pods that get new certificates.
    await this.#readmission.round(status.kind, signal);
    await this.#renewal.round({ ...status, unready: unreadyServers(view, self) }, signal);
    await upgrade.node.round(status.kind === "server", signal);
  }

  get #placement(): NodePlacement {
    return placementOf(this.#context.view, this.#context.self, this.#modules.mesh.mtu() ?? 0);
  }

  #createController(): KubernetesController {
    const { self, view, feed, description, distribution, settings, agent, timeouts, steps, clock, logger } =
      this.#context;
    const { mesh, time, upgrade } = this.#modules;
    return new KubernetesController({
      distribution,
      record: new OperationRecordFile(settings.operationRecordPath),
      observe: () => observeKubernetes(view, self, mesh.mtu() !== undefined),
      placement: () => this.#placement,
      requestCredentials: (from, role, operation, signal) =>
        this.#others.requestCredentials(from, role, operation, signal),
      requestStepDown: (from, mode, signal) => this.#others.requestStepDown(from, mode, signal),
      onDemoted: () => feed({ kind: "forget-authority" }),
      onChanged: (grantedBy) => this.#slot.schedule(grantedBy),
      onState: (state, epoch) =>
        description.update({
          kubernetes: { state, epoch },
          role: view.selfIndex === undefined ? undefined : this.role,
        }),
      onJoined: (epoch) => feed({ kind: "joined", epoch }),
      onRestored: ({ id }) =>
        feed({
          kind: "roles",
          epoch: readRestorationId(id).generation,
          servers: [self],
          decidedAt: Math.round(clock.wallTime()),
        }),
      mayStart: (signal, isBootstrapping) => time.clocks.mayStart(signal, isBootstrapping),
      mayJoin: (signal) =>
        upgrade.join.mayJoin(
          view.readyServers(view.epoch.epoch).filter((server) => server !== self),
          signal,
        ),
      maintain: (status, signal) => this.#maintain(status, signal),
      afterInit: () => createBaseObjects(distribution, settings.manifestsPath, timeouts),
      agent,
      step: (name) => steps.reach(name),
      logger: logger.child({ part: "kubernetes" }),
    });
  }
}
