import { z } from "zod";
import { IngressNodeStatus } from "../addons/ingress.ts";
import { EnvironmentsNodeStatus } from "../environments/node.ts";
import { JupyterNodeStatus } from "../jupyter/front-door.ts";
import { MountsNodeStatus } from "../mounts/spec.ts";
import { StorageNodeStatus } from "../storage/node.ts";
import { AccountsNodeStatus } from "../users/node-status.ts";
import { Condition } from "../resources/condition.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { NodeCapabilities } from "./node-capabilities.ts";
import { NODE_DESCRIPTION_MAX } from "./node-product.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { SlurmNodeStatus } from "../slurm/schema/node-status.ts";
import { CLUSTER_NODE_PAGE } from "./page.ts";

const RoleName = z.string().regex(/^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/);

function roles(description: string) {
  return z.array(RoleName).max(16).optional().meta({ description, "x-kubernetes-list-type": "set" });
}

const NodeAddress = z.object({
  type: z
    .enum(["Mesh", "Underlay"])
    .describe("Mesh: the stable address in the encrypted mesh. Underlay: an address on the LAN."),
  address: z.string().max(64).describe("IP address. A link-local address includes its interface."),
});

const MeshPeer = z.object({
  node: z.string().describe("Name of the peer's ClusterNode."),
  address: z.string().describe("Mesh address of the peer."),
  connected: z.boolean().describe("Whether there was a WireGuard handshake within the last three minutes."),
  lastHandshakeTime: z.iso.datetime().optional().meta({
    description: "Time of the last handshake. Set only for a peer that is not connected.",
    format: "date-time",
  }),
});

const Mesh = z.object({
  interface: z.string().describe("Name of the WireGuard interface."),
  implementation: z
    .enum(["kernel", "userspace"])
    .optional()
    .describe("WireGuard implementation: kernel, or userspace if the kernel has no WireGuard."),
  peerCount: z
    .int()
    .min(0)
    .optional()
    .describe("Total number of peers, including those not listed in `peers`."),
  peers: listMap(MeshPeer, ["node"], 4096, "Up to 64 mesh peers, disconnected peers first."),
});

/** A label's value: empty, or up to 63 letters, digits, and `-_.` between them. */
const LABEL_VALUE = /^([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?)?$/;
/** A name of up to 63 such characters, with or without a domain before a slash (Kubernetes' "qualified name"). */
const QUALIFIED_NAME =
  "([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?";

const NodeLabels = z.record(z.string(), z.string().max(63).regex(LABEL_VALUE)).meta({
  description: "Labels to set on the Kubernetes Node. Labels from other sources are kept.",
  maxProperties: 64,
  "x-kubernetes-validations": [
    {
      rule: `self.all(name, name.matches('^${QUALIFIED_NAME}$'))`,
      message: "a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash",
    },
    {
      rule: "!self.exists(name, name.startsWith('kubernetes.io/') || name.startsWith('node-role.kubernetes.io/') || name.startsWith('cluster-os.dev/'))",
      message:
        "labels under kubernetes.io, node-role.kubernetes.io and cluster-os.dev are written by the system; role labels follow the node's roles",
    },
  ],
});

const NodeTaint = z
  .object({
    key: z
      .string()
      .min(1)
      .max(316)
      .regex(new RegExp(`^${QUALIFIED_NAME}$`))
      .describe("Taint key."),
    value: z.string().max(63).regex(LABEL_VALUE).optional().describe("Taint value. Defaults to empty."),
    effect: z
      .enum(["NoSchedule", "PreferNoSchedule", "NoExecute"])
      .describe("Effect on pods that do not tolerate the taint."),
  })
  .meta({
    "x-kubernetes-validations": [
      {
        rule: "!self.key.startsWith('node.kubernetes.io/')",
        message:
          "taints under node.kubernetes.io are managed by Kubernetes; use unschedulable to take a node out of service",
      },
    ],
  });

const NodeTaints = listMap(
  NodeTaint,
  ["key", "effect"],
  16,
  "Taints to set on the Kubernetes Node. Taints from other sources are kept.",
);

const Versions = z.object({
  clusterOs: z.string().optional().describe("Version of Cluster-OS."),
  kernel: z.string().optional().describe("Kernel release."),
  os: z.string().optional().describe("Operating system, for example Debian GNU/Linux 13 (trixie)."),
});

const Spec = z
  .object({
    admission: z
      .enum(["Approved", "Revoked"])
      .optional()
      .describe(
        "The administrator's decision on the node. `Approved` admits a pending node (condition Member is False, reason Pending). " +
          "`Revoked` permanently removes the node from the mesh and from Kubernetes, even without its cooperation, and deletes this object.",
      ),
    description: z
      .string()
      .max(NODE_DESCRIPTION_MAX)
      .optional()
      .describe("Where to find the PC, for example `room 2, left`. `cluster-os status` and alerts show it."),
    unschedulable: z
      .boolean()
      .optional()
      .describe(
        "Stops new pods and jobs from being scheduled on the node, like `kubectl cordon`. Running work continues.",
      ),
    roles: roles(
      "The roles that the node may have: server, worker, slurm-worker, slurm-controller and storage. If empty or absent, roles are assigned automatically.",
    ),
    labels: NodeLabels.optional(),
    taints: NodeTaints,
  })
  .meta({
    description: "Desired state of the node.",
    "x-kubernetes-validations": [
      {
        rule: "!has(oldSelf.admission) || oldSelf.admission != 'Revoked' || (has(self.admission) && self.admission == 'Revoked')",
        message: "a revocation is never taken back: to rejoin, the node needs a new identity",
      },
    ],
  });

const Status = z
  .object({
    nodeID: z
      .string()
      .regex(/^ed25519:[0-9a-f]{64}$/)
      .optional()
      .meta({
        description: "The node's public key, which is its identity. Immutable once set.",
        "x-kubernetes-validations": [
          { rule: "self == oldSelf", message: "nodeID never changes: a different key is a different node" },
        ],
      }),
    index: z
      .int()
      .min(1)
      .max(4096)
      .optional()
      .describe("Node index, from which the mesh address and pod network are derived."),
    label: z.string().max(63).optional().describe("Name that the administrator gave the node."),
    roles: roles("Current roles of the node: server or worker, and storage while it holds shared data."),
    rolesText: z.string().max(1024).optional().describe("The roles as one string, for `kubectl get`."),
    capabilities: NodeCapabilities.optional().describe("Hardware of the node."),
    addresses: listMap(NodeAddress, ["type", "address"], 64, "Network addresses of the node."),
    mesh: Mesh.optional().describe("State of the encrypted mesh, as seen from this node."),
    versions: Versions.optional().describe("Software versions on the node."),
    timeZone: z.string().max(64).optional().describe("Time zone of the node, for example Europe/Berlin."),
    slurm: SlurmNodeStatus.optional().describe(
      "State of SLURM on the node. Absent if the node does not run SLURM.",
    ),
    accounts: AccountsNodeStatus.optional().describe("State of the users' accounts on the node."),
    storage: StorageNodeStatus.optional().describe(
      "State of shared storage on the node. Absent without the package cluster-os-storage.",
    ),
    jupyter: JupyterNodeStatus.optional().describe(
      "State of JupyterHub's front door on the node. Absent without the package cluster-os-jupyter.",
    ),
    ingress: IngressNodeStatus.optional().describe("Whether the node passes Ingresses on to Traefik."),
    mounts: MountsNodeStatus,
    environments: EnvironmentsNodeStatus.optional().describe(
      "State of software environments on the node. Absent without the package cluster-os-environments.",
    ),
    conditions: listMap(
      Condition,
      ["type"],
      32,
      "Conditions: Ready, SpecApplied, Member, IdentityVerified, RootKeysExposed, HostConfigured, MeshConnected, KubernetesReady, ClockSynchronized, SlurmRegistered, StorageMounted and EnvironmentsReady.",
    ),
    observedGeneration: z
      .int()
      .min(0)
      .optional()
      .describe("Generation of the spec that node-agent last observed."),
  })
  .meta({
    description: "Observed state of the node.",
    "x-kubernetes-validations": [
      { rule: "!has(oldSelf.nodeID) || has(self.nodeID)", message: "nodeID stays once it is set" },
    ],
  });

/**
 * The conditions of a ClusterNode. Each has one writer: the operator for Ready and SpecApplied, the servers'
 * bootstrap for Member and IdentityVerified, and node-agent for the others.
 *
 * Member is True for a participating node, False with reason Left for one that left on purpose and may
 * return, and False with reason Revoked for a revoked one. If absent, it counts as True.
 *
 * RootKeysExposed appears only on servers, and only while it is True.
 */
export const CLUSTER_NODE_CONDITIONS = [
  "Ready",
  "SpecApplied",
  "Member",
  "IdentityVerified",
  "RootKeysExposed",
  "HostConfigured",
  "MeshConnected",
  "KubernetesReady",
  "ClockSynchronized",
  "SlurmRegistered",
  "StorageMounted",
  "EnvironmentsReady",
] as const;
export type ClusterNodeCondition = (typeof CLUSTER_NODE_CONDITIONS)[number];

/**
 * Reasons for Ready=False that concern only the Kubernetes Node. The node's heartbeat, mesh and kubelet are healthy, so
 * it can run everything but pods.
 */
export const KUBERNETES_NODE_REASONS = {
  missing: "KubernetesNodeMissing",
  notReady: "KubernetesNodeNotReady",
  stale: "KubernetesNodeStale",
} as const;

export const ClusterNode = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "ClusterNode",
  plural: "clusternodes",
  singular: "clusternode",
  shortNames: ["cn"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description: "A node of the cluster. Its name is derived from its public key.",
  spec: Spec,
  status: Status,
  columns: [
    { name: "Roles", type: "string", jsonPath: ".status.rolesText", description: "Roles of the node." },
    {
      name: "CPU",
      type: "integer",
      jsonPath: ".status.capabilities.cpu",
      description: "Number of logical CPUs.",
    },
    { name: "Memory", type: "string", jsonPath: ".status.capabilities.memory", description: "Memory." },
    {
      name: "GPU",
      type: "integer",
      jsonPath: ".status.capabilities.gpus",
      description: "Number of GPUs.",
    },
    {
      name: "Address",
      type: "string",
      jsonPath: '.status.addresses[?(@.type=="Mesh")].address',
      description: "Mesh address.",
    },
    {
      name: "Ready",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].status',
      description: "Whether node-agent, the mesh and the Kubernetes Node are healthy.",
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since admission.",
    },
    { name: "Node ID", type: "string", jsonPath: ".status.nodeID", description: "Public key.", isWide: true },
    {
      name: "Version",
      type: "string",
      jsonPath: ".status.versions.clusterOs",
      description: "Version of Cluster-OS.",
      isWide: true,
    },
    {
      name: "Kernel",
      type: "string",
      jsonPath: ".status.versions.kernel",
      description: "Kernel release.",
      isWide: true,
    },
    {
      name: "Arch",
      type: "string",
      jsonPath: ".status.capabilities.architecture",
      description: "CPU architecture.",
      isWide: true,
    },
  ],
  page: CLUSTER_NODE_PAGE,
} as const satisfies ResourceDefinition;

export type ClusterNodeSpec = z.infer<typeof Spec>;
export type ClusterNodeStatus = z.infer<typeof Status>;

/** A ClusterNode as stored in the API. */
export interface ClusterNodeObject {
  readonly apiVersion: string;
  readonly kind: "ClusterNode";
  readonly metadata: ResourceMetadata;
  readonly spec?: ClusterNodeSpec;
  readonly status?: ClusterNodeStatus;
}

export const CLUSTER_NODE_API_VERSION: string = apiVersionOf(ClusterNode);
