import {
  ramText,
  type AutopilotStatus,
  type KubernetesState,
  type ClusterStatus,
  type MemberHealth,
  type MemberList,
  type MemberListEntry,
  type MeshStatus,
  type NodeStatus,
  type Problem,
} from "@cluster-os/api";
import { describeDiagnostic, type NodeProtocolStatus } from "@cluster-os/formation";
import { nodeName, type NodeId } from "@cluster-os/identity";
import type { KubernetesStatus } from "@cluster-os/kubernetes";
import type { Member } from "@cluster-os/membership";
import type { DeviceState } from "@cluster-os/mesh";
import { equalBytes, type Instant, type Timeouts } from "@cluster-os/std";
import type { NodeRecords } from "../monitoring/nodes/records.ts";
import { versionProblems } from "../protocol/version-skew.ts";
import { describeAction, type AutopilotView } from "../server/autopilot/autopilot.ts";
import type { Step } from "../steps.ts";
import type { ClockWatch } from "../time/clock-watch.ts";
import type { View } from "../view.ts";

/** Maps a gossip status to the public one, in which "alive" is called "healthy". */
export function healthOf(status: Member["status"]): MemberHealth {
  return status === "alive" ? "healthy" : status;
}

/** Builds `cluster-os members -o json`. Of an unseen or revoked node, only the identity is known. */
export function memberList(
  view: Pick<View, "roster" | "members" | "revoked">,
  records: NodeRecords,
): MemberList {
  const members = new Map(view.members().map(({ member }) => [member.nodeId, member]));
  const admitted = view.roster().map(({ nodeId }) => {
    const { status = records[nodeName(nodeId)]?.hasLeft ? "left" : "failed", description } =
      members.get(nodeId) ?? {};
    return memberEntry(nodeId, healthOf(status), description);
  });
  return [...admitted, ...view.revoked().map((nodeId) => memberEntry(nodeId, "removed"))];
}

function memberEntry(
  nodeId: NodeId,
  status: MemberListEntry["status"],
  description?: Member["description"],
): MemberListEntry {
  const { cpu = 0, memoryBytes = 0, gpus = 0 } = description?.capabilities ?? {};
  return {
    name: nodeName(nodeId),
    node_id: nodeId,
    roles: description?.roles ?? [],
    capabilities: { cpu, ram: ramText(memoryBytes), gpu: gpus > 0 },
    status,
  };
}

/**
 * Lists the control plane's members: from etcd if this node can query it, and from gossip otherwise. A retiring server is a
 * voter, and is listed, until etcd has removed it.
 */
export function controlPlaneStatus(
  view: Pick<View, "members" | "isServer">,
  kubernetes: Pick<KubernetesStatus, "etcdMembers" | "leader"> | undefined,
  autopilot: AutopilotStatus | undefined,
): ClusterStatus["controlPlane"] {
  const placed = view.members();
  const servers = placed.filter(({ member }) => view.isServer(member.nodeId));
  const byName = new Map(placed.map((one) => [one.member.name, one]));
  const isHealthy = (name: string): boolean => {
    const member = byName.get(name)?.member;
    return member?.status === "alive" && member.description?.kubernetes.state === "ready";
  };
  const known = servers
    .filter(({ member }) => ["starting", "ready"].includes(member.description?.kubernetes.state ?? ""))
    .map(({ member }) => ({ name: member.name, isLearner: false, healthy: true }));
  const members = kubernetes?.etcdMembers ?? [];
  const etcd = members.length > 0 ? members : known;
  const entries = etcd.flatMap(({ name, isLearner, healthy }) => {
    const index = byName.get(name)?.index;
    return index === undefined
      ? []
      : [{ isLearner, entry: { index, name, healthy: healthy && isHealthy(name) } }];
  });
  const sorted = entries.sort((left, right) => left.entry.index - right.entry.index);
  return {
    voters: sorted.filter(({ isLearner }) => !isLearner).map(({ entry }) => entry),
    learners: sorted.filter(({ isLearner }) => isLearner).map(({ entry }) => entry),
    ...(kubernetes?.leader !== undefined && { leader: kubernetes.leader }),
    ...(autopilot && { autopilot }),
  };
}

/** Converts autopilot's latest state to its API form. */
export function autopilotStatus(view: AutopilotView | undefined, now: Instant): AutopilotStatus | undefined {
  if (!view) return undefined;
  const { epoch, servers, plan, isLeader, pause } = view;
  return {
    epoch,
    servers: servers.map(nodeName),
    wanted: plan.wanted,
    action: describeAction(plan.action),
    reason: plan.reason,
    ...(plan.waitUntil !== undefined && { waitMs: Math.max(0, Math.round(plan.waitUntil - now)) }),
    ...(pause !== undefined && { pause }),
    isLeader,
    ...(plan.held !== undefined && { held: nodeName(plan.held) }),
  };
}

/** `cluster-os status -o json`. */
export function clusterStatus(
  view: View,
  clusterId: string | undefined,
  kubernetes: KubernetesStatus,
  autopilot: AutopilotStatus | undefined,
): ClusterStatus {
  return {
    ...(clusterId !== undefined && { clusterId }),
    nodes: view.members().map(({ member, index, meshAddress }) => ({
      index,
      name: member.name,
      nodeId: member.nodeId,
      address: meshAddress,
      roles: member.description?.roles ?? [],
      status: healthOf(member.status),
    })),
    controlPlane: controlPlaneStatus(view, kubernetes, autopilot),
  };
}

type MeshFacts = Pick<MeshStatus, "network" | "implementation"> & { readonly device: DeviceState };

/** Describes the mesh interface, with its peers by node name. */
export function meshStatus(
  view: View,
  self: NodeId,
  { device, network, implementation }: MeshFacts,
): MeshStatus {
  const peers = view.members().flatMap(({ member, meshAddress }) => {
    const key = member.description?.wireguardKey;
    if (member.nodeId === self || !key) return [];
    const peer = device.peers.find(({ publicKey }) => equalBytes(publicKey, key));
    if (!peer) return [];
    const { endpoint, latestHandshakeMs, rxBytes, txBytes } = peer;
    return [
      {
        name: member.name,
        address: meshAddress,
        isAlive: member.status === "alive",
        ...(endpoint !== undefined && { endpoint }),
        ...(latestHandshakeMs !== undefined && { lastHandshakeMs: latestHandshakeMs }),
        rxBytes,
        txBytes,
      },
    ];
  });
  return { interface: device.name, network, implementation, peers };
}

export interface NodeReportInput {
  readonly protocol: NodeProtocolStatus;
  readonly view: View;
  readonly version: string;
  readonly label: string | undefined;
  readonly underlayAddresses: readonly string[];
  /** The names of the interfaces on which it discovers other nodes. */
  readonly interfaces: readonly string[];
  readonly kubernetesState: KubernetesState;
  /** Undefined while this node has no Kubernetes. */
  readonly kubernetes: KubernetesStatus | undefined;
  /** This node's Kubernetes role, or else its elected role. */
  readonly kubernetesRole: "server" | "worker";
  /** Undefined unless this node is a ready server. */
  readonly autopilot: AutopilotStatus | undefined;
  /** Undefined before the mesh is up. */
  readonly mesh: (Pick<MeshStatus, "implementation"> & { readonly device: DeviceState }) | undefined;
  /** Why the mesh interface cannot be read, if it should be up. */
  readonly meshError: string | undefined;
  readonly steps: readonly Step[];
  readonly clocks: Pick<ClockWatch, "offsets" | "isAwaited">;
  readonly counters: Readonly<Record<string, number>>;
  /** Why the firewall rules could not be applied, if they could not. */
  readonly firewallError: string | undefined;
  /** What a departure in progress waits for; otherwise undefined. */
  readonly leaving: string | undefined;
  /** Why the protocol's state cannot be saved; undefined while it can. */
  readonly stateError: string | undefined;
  /** Why the ClusterConfiguration is invalid; undefined while it is valid. */
  readonly settingsProblem: string | undefined;
  /** A path MTU problem in the mesh, if there is one. */
  readonly pathProblem: string | undefined;
  /** cluster-os-setup's message about network settings that it has undone, if there are any. */
  readonly undoneNetwork?: string | undefined;
  readonly addressPlanProblems: readonly Problem[];
  readonly imageProblems?: readonly Problem[];
  readonly hostProblems?: readonly Problem[];
  readonly timeZone?: string | undefined;
  readonly timeZoneProblems?: readonly Problem[];
  readonly joinProblems?: readonly Problem[];
  readonly bootProblems?: readonly Problem[];
  /** The timeout scale. */
  readonly timeouts: Timeouts;
}

const CLOCK_PROBLEM = {
  kind: "clock-skew",
  message:
    "this node's clock differs too much from the servers' clocks for certificates to be valid. Waiting for chrony to " +
    "correct it; if this persists, run `chronyc sources`.",
};

const ETCD_PROBLEM = {
  kind: "etcd-full",
  message:
    "etcd has reached its storage quota, so the Kubernetes API rejects writes. The servers compact etcd " +
    'automatically; if this persists, see "etcd is full" in the guide to failures.',
};

function stateProblem(error: string) {
  const message =
    `bootstrap cannot write its state, so this node sends no cluster messages: ${error}. Free up space on the disk ` +
    "of /var/lib/cluster-os; bootstrap keeps retrying.";
  return { kind: "state-unwritable", message };
}

function settingsProblem(problem: string) {
  const message = `bootstrap cannot read the ClusterConfiguration and uses the last known settings: ${problem}`;
  return { kind: "settings-unreadable", message };
}

function discoveryOf(protocol: NodeProtocolStatus, interfaces: readonly string[]): NodeStatus["discovery"] {
  const { stage, candidateCount, expect, discovery } = protocol;
  return {
    ...(stage !== undefined && { stage }),
    interfaces: [...interfaces],
    candidates: candidateCount,
    ...(expect !== undefined && { expect }),
    ...discovery,
    ...(discovery.silentForMs !== undefined && { silentForMs: Math.round(discovery.silentForMs) }),
  };
}

/** Builds `GET /v1/status`, the status of this node. */
export function nodeReport(input: NodeReportInput): NodeStatus {
  const { protocol, view, mesh } = input;
  const { epoch } = view.epoch;
  const role = view.selfIndex === undefined ? undefined : input.kubernetesRole;
  const count = (status: Member["status"]): number =>
    view.members().filter(({ member }) => member.status === status).length;
  return {
    name: nodeName(protocol.nodeId),
    nodeId: protocol.nodeId,
    ...(input.label !== undefined && { label: input.label }),
    version: input.version,
    lifecycle: protocol.lifecycle,
    ...(protocol.clusterId !== undefined && { clusterId: protocol.clusterId }),
    ...(protocol.index !== undefined && { index: protocol.index }),
    ...(role !== undefined && { role }),
    roles: role === undefined ? [] : [role],
    ...(view.selfAddress !== undefined && { address: view.selfAddress }),
    underlayAddresses: [...input.underlayAddresses],
    discovery: discoveryOf(protocol, input.interfaces),
    epoch,
    kubernetes: { state: input.kubernetesState, epoch },
    members: {
      alive: count("alive"),
      suspect: count("suspect"),
      failed: count("failed"),
      left: count("left"),
    },
    controlPlane: controlPlaneStatus(view, input.kubernetes, input.autopilot),
    ...(mesh &&
      view.addressPlan && {
        mesh: meshStatus(view, protocol.nodeId, { ...mesh, network: view.addressPlan.mesh }),
      }),
    problems: [
      ...protocol.diagnostics.map((diagnostic) => ({
        kind: diagnostic.kind,
        message: describeDiagnostic(diagnostic),
      })),
      ...(input.clocks.isAwaited ? [CLOCK_PROBLEM] : []),
      ...(input.meshError === undefined
        ? []
        : [{ kind: "mesh-down", message: `the mesh is down: ${input.meshError}` }]),
      ...(input.firewallError === undefined
        ? []
        : [
            {
              kind: "firewall-failed",
              message: `the firewall rules are not applied: ${input.firewallError}`,
            },
          ]),
      ...(input.stateError === undefined ? [] : [stateProblem(input.stateError)]),
      ...(input.settingsProblem === undefined ? [] : [settingsProblem(input.settingsProblem)]),
      ...(input.imageProblems ?? []),
      ...(input.hostProblems ?? []),
      ...(input.timeZoneProblems ?? []),
      ...(input.joinProblems ?? []),
      ...(input.kubernetes?.isEtcdFull ? [ETCD_PROBLEM] : []),
      ...(input.pathProblem === undefined ? [] : [{ kind: "path-too-narrow", message: input.pathProblem }]),
      ...(input.undoneNetwork ? [{ kind: "network-change-undone", message: input.undoneNetwork }] : []),
      ...input.addressPlanProblems,
      ...(input.bootProblems ?? []),
      ...versionProblems(
        input.version,
        view.members().map(({ member }) => member),
      ),
    ],
    ...(input.timeZone !== undefined && { timeZone: input.timeZone }),
    clockOffsets: [...input.clocks.offsets],
    ...(input.leaving !== undefined && { leaving: input.leaving }),
    ...(input.timeouts.scale !== 1 && { patience: input.timeouts.scale }),
    steps: input.steps.map(({ name, atMs }) => ({ name, atMs })),
    counters: { ...input.counters },
  };
}
