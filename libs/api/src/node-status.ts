import { z } from "zod";
import { ControlPlaneStatus } from "./cli-output.ts";

/** The phases of a node's lifecycle. */
export const Lifecycle = z.enum(["init", "join", "converge", "serve", "reconfigure"]);
export type Lifecycle = z.infer<typeof Lifecycle>;

/** The state of Kubernetes on a node. */
export const KubernetesState = z.enum(["waiting", "initialising", "joining", "starting", "ready"]);
export type KubernetesState = z.infer<typeof KubernetesState>;

const MeshPeerStatus = z.object({
  name: z.string().describe("The peer's node name."),
  address: z.string().describe("Its mesh address."),
  isAlive: z.boolean().describe("Whether the peer is alive. A dead peer is not expected to respond."),
  endpoint: z.string().optional().describe("The peer's current endpoint."),
  lastHandshakeMs: z
    .int()
    .min(0)
    .optional()
    .describe("Last WireGuard handshake, Unix milliseconds; absent if never."),
  rxBytes: z.int().min(0).describe("Bytes received from it."),
  txBytes: z.int().min(0).describe("Bytes sent to it."),
});

/** The WireGuard implementation: the kernel's, or the userspace one that the package ships. */
export const MeshImplementation = z.enum(["kernel", "userspace"]);
export type MeshImplementation = z.infer<typeof MeshImplementation>;

export const MeshStatus = z.object({
  interface: z.string().describe("Name of the WireGuard interface."),
  network: z
    .string()
    .optional()
    .describe("The mesh network, in CIDR notation. Older versions omit this field."),
  implementation: MeshImplementation.describe(
    "The WireGuard implementation: `kernel`, or `userspace` if the kernel has no WireGuard.",
  ),
  peers: z.array(MeshPeerStatus).describe("One entry per peer."),
});
export type MeshStatus = z.infer<typeof MeshStatus>;

/** A problem on this node that needs an administrator's attention. */
export const Problem = z.object({
  kind: z.string().describe("A machine-readable code."),
  message: z.string().describe("What is wrong and how to fix it."),
});
export type Problem = z.infer<typeof Problem>;

export const Discovery = z.object({
  stage: z
    .enum(["searching", "founding", "applying", "pending"])
    .optional()
    .describe("The current step toward joining a cluster. Absent once the node is a member."),
  interfaces: z.array(z.string()).describe("The network interfaces used for discovery."),
  candidates: z
    .int()
    .min(0)
    .describe("Discovered nodes that have the same join key and no cluster, including this one."),
  expect: z
    .int()
    .min(1)
    .optional()
    .describe("The number of initial members to wait for, from the config file."),
  beaconsSent: z.int().min(0).describe("Beacons sent since bootstrap started."),
  beaconsHeard: z.int().min(0).describe("Valid beacons received from other nodes."),
  silentForMs: z
    .int()
    .min(0)
    .optional()
    .describe("Time since the last beacon from another node. Absent if none was received."),
  unheardBy: z.int().min(0).describe("Discovered nodes that report receiving no beacons."),
});
export type Discovery = z.infer<typeof Discovery>;

/** `GET /v1/status`: this node, as seen by its bootstrap. */
export const NodeStatus = z.object({
  name: z.string().describe("The node name, derived from the node's key."),
  nodeId: z.string().describe("This node's public key, which is its identity."),
  label: z.string().optional().describe("The administrator's name for the node, from the config file."),
  version: z.string().describe("Version of Cluster-OS."),
  lifecycle: Lifecycle.describe("The node's current phase."),
  clusterId: z.string().optional().describe("The node's cluster. Absent until it has one."),
  index: z.int().min(1).optional().describe("The node's index. Absent before admission."),
  role: z
    .enum(["server", "worker"])
    .optional()
    .describe("Whether the node runs the control plane. Absent until this is decided."),
  roles: z
    .array(z.string())
    .describe("All roles of the node, as shown by other members and its ClusterNode."),
  address: z.string().optional().describe("The node's mesh address. Absent before admission."),
  underlayAddresses: z.array(z.string()).describe("The node's addresses on the local network."),
  discovery: Discovery.describe("The state of node discovery."),
  epoch: z.int().min(0).describe("The bootstrap epoch in which Kubernetes is or was initialized."),
  kubernetes: z
    .object({
      state: KubernetesState.describe(
        "`waiting` to start, `initialising` or `joining` a cluster, `starting` its daemons, or `ready`.",
      ),
      epoch: z.int().min(0).describe("The epoch the state belongs to."),
    })
    .describe("The state of Kubernetes on this node."),
  members: z
    .object({
      alive: z.int().min(0).describe("Members that respond."),
      suspect: z.int().min(0).describe("Members that missed a probe and still have time to respond."),
      failed: z.int().min(0).describe("Members that do not respond."),
      left: z.int().min(0).describe("Members that left on purpose."),
    })
    .describe("Number of members in each state, as seen by this node and including it."),
  controlPlane: ControlPlaneStatus.describe("The set of servers, as known to this node."),
  mesh: MeshStatus.optional().describe("The mesh interface; absent before it is up."),
  timeZone: z.string().optional().describe("The node's time zone. Absent if it has no name."),
  clockOffsets: z
    .array(
      z.object({
        name: z.string().describe("The node name of a live server."),
        offsetMs: z.int().describe("How far this clock is ahead of that server's, in milliseconds."),
      }),
    )
    .describe("This node's clock compared with each server that responded to the last check."),
  problems: z.array(Problem).describe("Current problems. Empty if the node is healthy."),
  leaving: z
    .string()
    .optional()
    .describe("What this node is waiting for before it leaves the cluster. Absent unless it is leaving."),
  patience: z
    .number()
    .min(1)
    .optional()
    .describe("The `timeoutScale` from the config file. Absent at the default."),
  steps: z
    .array(
      z.object({
        name: z.string().describe("The step that was reached, for example `kubernetes ready`."),
        atMs: z.int().min(0).describe("When, in milliseconds since bootstrap started."),
      }),
    )
    .describe("The startup steps, in the order they were reached."),
  counters: z
    .record(z.string(), z.number())
    .describe("Counters since bootstrap started: processed messages, and rejected messages by reason."),
});
export type NodeStatus = z.infer<typeof NodeStatus>;
