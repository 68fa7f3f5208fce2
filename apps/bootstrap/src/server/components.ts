import { nodeName } from "@cluster-os/identity";
import { LABELS_OF_SERVERS } from "@cluster-os/kubernetes";
import { HeldLease, type KubeClient } from "@cluster-os/kube";
import { JoinSlot } from "../kubernetes/join-slot.ts";
import { ConfigurationObject } from "./cluster-configuration.ts";
import { ClusterDns } from "./cluster-dns.ts";
import { ClusterObjects } from "./cluster-objects.ts";
import { AdmissionService } from "./admission/admission-service.ts";
import type { MergeController } from "./merge/controller.ts";
import { NodeEvents } from "./node-events.ts";
import { NodeRestoration } from "./node-restoration.ts";
import { createMergeController } from "./merge/create.ts";
import { RolesObject } from "./autopilot/roles-object.ts";
import { UserSeeder } from "./user-seeder.ts";
import { CONTROL_LEASE, type ServerWatches } from "./watches.ts";
import type { ControlPlaneOptions } from "./control-plane-options.ts";

/** The parts of the control plane that are bound to one API client. */
export interface Components {
  readonly slot: JoinSlot;
  readonly lease: HeldLease;
  readonly objects: ClusterObjects;
  readonly restoration: NodeRestoration;
  readonly dns: ClusterDns;
  readonly admission: AdmissionService;
  readonly events: NodeEvents;
  readonly configuration: ConfigurationObject;
  readonly userSeeder: UserSeeder;
  readonly roles: RolesObject;
  readonly mergeController: MergeController;
}

export function createComponents(
  options: ControlPlaneOptions,
  kube: KubeClient,
  watches: ServerWatches,
): Components {
  const { clock, rng, distribution, self, view, logger } = options;
  const { addressPlan } = view;
  if (!addressPlan) throw new Error("a server without an address plan");
  const roster = () => view.roster();
  const deadline = () => options.timeouts.signal(30_000);
  const removeMember = (name: string) => distribution.removeMember(name, deadline());
  const holder = nodeName(self);
  const events = new NodeEvents({ kube, instance: holder, clock, rng, logger });
  const roles = new RolesObject(kube, watches);
  const objects = new ClusterObjects({
    kube,
    watches,
    events,
    addressPlan,
    roster,
    isServer: (nodeId) => view.isServer(nodeId),
    awaited: options.awaited,
    configuredZones: () =>
      new Map(view.members().map(({ member }) => [member.nodeId, member.description?.zone])),
    exposedBy: () => admission.revocations.exposedBy,
    removeMember,
    logger,
  });
  const restoration = new NodeRestoration({
    ...options,
    kube,
    readyMembers: () => view.readyMembers(view.epoch.epoch).map(({ member }) => member.nodeId),
    readyServers: () => view.readyServers(view.epoch.epoch),
    // A k3s server labels its own Node when it starts.
    serverLabels: distribution.name === "kubeadm" ? LABELS_OF_SERVERS : [],
  });
  const dns = new ClusterDns({
    ...options,
    kube,
    watches,
    revision: () => view.revision,
    self: holder,
    addressPlan,
    nameservers: () => distribution.nameservers(),
    servers: () =>
      view.servers.filter((id) => (view.find(id)?.member.status ?? "failed") !== "failed").map(nodeName),
    nodes: () => view.nodeAddresses(),
  });
  const admission = new AdmissionService({
    kube,
    trust: options.trust,
    view,
    self,
    events,
    etcdMembers: async () => (await distribution.status(options.timeouts.signal(4_000))).etcdMembers,
    removeMember,
    removeVoter: (name) => distribution.removeVoter(name, deadline()),
    rng,
    logger,
  });
  const mergeController = createMergeController({
    ...options,
    kube,
    events,
    self: holder,
    clusterId: admission.clusterId,
    others: options.otherClusters,
    nodeCount: () => roster().length,
    needsApproval: () => !options.settings.isOpen,
  });
  const lease = new HeldLease({
    kube,
    ...CONTROL_LEASE,
    holder,
    durationSeconds: options.timeouts.seconds(8),
  });
  const slot = new JoinSlot(kube, clock);
  const configuration = new ConfigurationObject({ kube, settings: options.settings, logger });
  const userSeeder = new UserSeeder({ kube, users: options.users ?? [], logger });
  return {
    slot,
    lease,
    objects,
    restoration,
    dns,
    admission,
    events,
    configuration,
    userSeeder,
    roles,
    mergeController,
  };
}
