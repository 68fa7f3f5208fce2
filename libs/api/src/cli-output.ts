import { z } from "zod";
import { NodeProduct } from "./cluster-node/node-product.ts";

/** A member's health as seen by the other members. */
export const MemberHealth = z.enum(["healthy", "suspect", "failed", "left"]);
export type MemberHealth = z.infer<typeof MemberHealth>;

/** A node's status in the member list. `removed` means permanently revoked. */
export const MemberListStatus = z.enum([...MemberHealth.options, "removed"]);
export type MemberListStatus = z.infer<typeof MemberListStatus>;

/** One member, as `cluster-os members -o json` prints it. */
export const MemberListEntry = z.object({
  name: z.string().describe("The node name, derived from the node's key. Also its host name."),
  node_id: z.string().describe("`ed25519:` and the 64 hexadecimal digits of its public key."),
  roles: z.array(z.string()).describe("The node's role: `server` (runs the control plane) or `worker`."),
  capabilities: z
    .object({
      cpu: z.int().min(0).describe("Number of logical CPUs, or 0 if unknown, as for a removed node."),
      ram: z.string().describe("Memory, for example `64GB`."),
      gpu: z.boolean().describe("Whether the node has a compute GPU."),
    })
    .describe("The node's hardware."),
  status: MemberListStatus.describe(
    "`healthy`, `suspect` (missed a probe), `failed`, `left` (on purpose) or `removed` (permanently revoked).",
  ),
});
export type MemberListEntry = z.infer<typeof MemberListEntry>;

/** `cluster-os members -o json`: all admitted members in index order, followed by the revoked nodes. */
export const MemberList = z.array(MemberListEntry);
export type MemberList = z.infer<typeof MemberList>;

/** Formats memory for the member list: whole gigabytes (2^30 bytes), or tenths below 1. */
export function ramText(bytes: number): string {
  const gigabytes = bytes / 2 ** 30;
  return gigabytes >= 1 ? `${Math.round(gigabytes)}GB` : `${Math.round(gigabytes * 10) / 10}GB`;
}

/** A member of the control plane's quorum. */
export const ControlPlaneMember = z.object({
  index: z.int().min(1).describe("The node's index."),
  name: z.string().describe("The node's name."),
  healthy: z.boolean().describe("Whether the node is alive and reports a responding API server."),
});
export type ControlPlaneMember = z.infer<typeof ControlPlaneMember>;

/** Autopilot's state and plan, as reported by a ready server. */
export const AutopilotStatus = z.object({
  epoch: z
    .int()
    .min(0)
    .describe("The roles epoch. It starts at 0 and increases with each change to the set of servers."),
  servers: z.array(z.string()).describe("Names of the nodes elected to run the control plane."),
  wanted: z.int().min(0).describe("Desired number of voters for a cluster of this size."),
  action: z.string().describe("The next action, for example `replace n-b by n-d`, or `nothing`."),
  reason: z.string().describe("The reason for that action, or for taking none."),
  waitMs: z
    .int()
    .min(0)
    .optional()
    .describe("The remaining time, if autopilot is waiting for a delay to pass."),
  pause: z
    .string()
    .optional()
    .describe("The reason an administrator gave for pausing autopilot. Absent unless it is paused."),
  isLeader: z.boolean().describe("Whether autopilot runs on the responding server."),
  held: z
    .string()
    .optional()
    .describe("Name of a server that cannot be demoted because no node can replace it."),
});
export type AutopilotStatus = z.infer<typeof AutopilotStatus>;

export const ControlPlaneStatus = z.object({
  voters: z.array(ControlPlaneMember).describe("The etcd voters. Every write needs a majority of them."),
  learners: z
    .array(ControlPlaneMember)
    .describe("The etcd learners, which become voters once they have caught up."),
  leader: z.string().optional().describe("Name of the etcd leader. Absent if unknown."),
  autopilot: AutopilotStatus.optional().describe("Autopilot's state. Only a ready server reports it."),
});
export type ControlPlaneStatus = z.infer<typeof ControlPlaneStatus>;

export const ClusterStatusNode = z.object({
  index: z.int().min(1).describe("The node's permanent index, which determines its addresses."),
  name: z.string().describe("The node's name."),
  nodeId: z.string().describe("The node's public key."),
  address: z.string().describe("The node's mesh address."),
  roles: z.array(z.string()).describe("The node's roles."),
  status: MemberHealth.describe("The node's state, as seen by the responding node."),
  isUnseen: z
    .boolean()
    .optional()
    .describe("True if the responding node has had no contact with this node since it started."),
  kubernetes: z.string().optional().describe("The state of Kubernetes on a live node, for example `ready`."),
  description: z.string().optional().describe("The text from `cluster-os describe`."),
  product: NodeProduct.optional().describe("The PC, as its firmware describes it."),
});
export type ClusterStatusNode = z.infer<typeof ClusterStatusNode>;

export const ClusterProblem = z.object({
  kind: z.string().describe("A machine-readable code."),
  node: z.string().optional().describe("The node that it concerns, if any."),
  message: z.string().describe("What is wrong."),
});
export type ClusterProblem = z.infer<typeof ClusterProblem>;

const ServiceState = z.object({
  state: z
    .enum(["ready", "not-ready", "not-responding", "unknown"])
    .describe("`not-responding`: a test request failed. `unknown`: there is no current report."),
  summary: z.string().describe("The state in words, with figures if it is ready."),
});

export const ServiceStates = z.object({
  storage: ServiceState.optional().describe("Shared storage."),
  slurm: ServiceState.optional().describe("SLURM."),
  hub: ServiceState.optional().describe("JupyterHub."),
});
export type ServiceStates = z.infer<typeof ServiceStates>;

/** `cluster-os status -o json`: the cluster as seen by the responding node. */
export const ClusterStatus = z.object({
  clusterId: z
    .string()
    .optional()
    .describe("The cluster ID, which is the hash of the genesis record. Absent until a cluster exists."),
  nodes: z.array(ClusterStatusNode).describe("Every admitted node, lowest index first."),
  controlPlane: ControlPlaneStatus.describe("The state of the control plane."),
  services: ServiceStates.optional().describe("The services that the cluster is known to have."),
  problems: z
    .array(ClusterProblem)
    .optional()
    .describe("Everything that is wrong, or is not known to work. Empty if the cluster is healthy."),
  notices: z
    .array(ClusterProblem)
    .optional()
    .describe("What deserves attention although the cluster works, such as an end of support."),
});
export type ClusterStatus = z.infer<typeof ClusterStatus>;

/** One finding of `cluster-os doctor`. */
export const DoctorFinding = z.object({
  kind: z.string().describe("A machine-readable code. docs/reference/doctor.md explains each one."),
  severity: z
    .enum(["error", "warning"])
    .describe("`error`: something does not work. `warning`: something is degraded or will fail."),
  what: z.string().describe("What was observed on this node."),
  why: z.string().describe("What it means."),
  remedy: z.string().describe("What to do."),
});
export type DoctorFinding = z.infer<typeof DoctorFinding>;

export const DoctorReportEntry = z.object({
  machine: z.string().describe("The machine that was checked: `this machine` on a node, `m1` in a lab."),
  node: z.string().optional().describe("The node name. Absent if bootstrap does not respond."),
  findings: z
    .array(DoctorFinding)
    .describe("Errors first, and causes before their effects. Empty if the node is healthy."),
  advice: z
    .array(DoctorFinding)
    .optional()
    .describe(
      "Ends of support, and better settings that the cluster can opt in to. They do not affect the exit code.",
    ),
  unread: z.array(z.string()).describe("What could not be checked."),
});

/** `cluster-os doctor -o json`: one entry per node. */
export const DoctorReport = z.array(DoctorReportEntry);
export type DoctorReport = z.infer<typeof DoctorReport>;

export const SelftestResult = z.object({
  check: z
    .enum([
      "node",
      "port",
      "link",
      "pod",
      "dns",
      "service",
      "volume",
      "file",
      "hub",
      "job",
      "disk",
      "home",
      "gpu",
      "mpi",
    ])
    .describe("What was tested."),
  nodes: z
    .array(z.string())
    .describe(
      "The node, both ends of a link, or none for the cluster. If all links of a node are bad, only that node.",
    ),
  result: z
    .enum(["passed", "warning", "failed", "not-tested"])
    .describe("`warning`: it works, but is slow or incomplete."),
  detail: z.string().describe("What was observed."),
  value: z
    .number()
    .optional()
    .describe("The measurement: Mbit/s for `mpi` and `port`, otherwise milliseconds."),
  next: z.string().optional().describe("What to do about a failure or a warning."),
});
export type SelftestResult = z.infer<typeof SelftestResult>;

/** `cluster-os selftest -o json`. */
export const SelftestReport = z.object({
  time: z.iso.datetime().describe("When the test started."),
  version: z.string().describe("The version of Cluster-OS that ran it."),
  results: z.array(SelftestResult).describe("One entry for each check and node or link."),
});
export type SelftestReport = z.infer<typeof SelftestReport>;
