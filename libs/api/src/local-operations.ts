import { z } from "zod";

// The requests and responses of the local API. ./local-api.ts defines their routes and access levels.

/** `POST /v1/agent-certificate`: node-agent requests its client certificate. */
export const AgentCertificateRequest = z.object({
  csrPem: z
    .string()
    .max(4096)
    .describe("PKCS#10 request in PEM, for user `cluster-os:node:<name>`, group `cluster-os:node-agents`."),
});
export type AgentCertificateRequest = z.infer<typeof AgentCertificateRequest>;

export const AgentCertificateResponse = z.object({
  certificatePem: z.string().describe("The client certificate in PEM."),
  caPem: z.string().describe("The CA certificate of the API servers, in PEM."),
  server: z
    .string()
    .describe("URL of the Kubernetes API, for example `https://kubernetes.cluster-os.internal:7443`."),
  nodeName: z.string().describe("Name of this node's ClusterNode."),
  expiresAt: z.int().min(0).describe("When the certificate expires, in Unix milliseconds."),
});
export type AgentCertificateResponse = z.infer<typeof AgentCertificateResponse>;

/** `POST /v1/recover`. */
export const RecoverRequest = z.object({
  confirmed: z
    .boolean()
    .optional()
    .describe("Whether to perform the recovery. Otherwise the request is a dry run."),
  source: z.string().optional().describe("`own`, or a snapshot name. Default: `own`."),
});
export type RecoverRequest = z.infer<typeof RecoverRequest>;

/** `POST /v1/recover`: etcd's state and the planned or completed recovery. */
export const RecoverResponse = z.object({
  state: z.string().describe("A one-sentence summary of etcd's state."),
  lost: z.array(z.string()).describe("Names of the voters that do not respond."),
  refusal: z.string().optional().describe("Why recovery is not possible. Absent if it is."),
  source: z
    .string()
    .optional()
    .describe("The source from which etcd is restored: `own` data, or a snapshot name."),
  takenAtMs: z.int().optional().describe("When the snapshot was taken, Unix milliseconds."),
  holders: z
    .array(z.string())
    .optional()
    .describe("Names of the nodes that store the snapshot, if this node does not."),
  isDone: z.boolean().describe("Whether the recovery was performed."),
});
export type RecoverResponse = z.infer<typeof RecoverResponse>;

/** `POST /v1/kubernetes-upgrade`. */
export const UpgradeRequest = z.object({
  package: z
    .string()
    .max(4096)
    .startsWith("/")
    .describe(
      "Path on this node of the `cluster-os-kubernetes` package with the target version. The packages of the minor versions in between must be in the same directory.",
    ),
  confirmed: z
    .boolean()
    .optional()
    .describe("Whether to start the upgrade. Otherwise the request is a dry run."),
});
export type UpgradeRequest = z.infer<typeof UpgradeRequest>;

/** `GET` and `POST /v1/kubernetes-upgrade`: the current and target versions. */
export const UpgradeReport = z.object({
  wanted: z.string().optional().describe("The target version. Absent if no upgrade was requested."),
  via: z
    .array(z.string())
    .optional()
    .describe("The versions that still come before the target, starting with the current step."),
  machine: z.string().optional().describe("Name of the node that is being upgraded."),
  state: z
    .enum(["none", "planned", "upgrading", "waiting", "stopped", "done"])
    .describe("`stopped` if a node failed to upgrade. Fix the node, then repeat the request."),
  what: z.string().describe("The current step, what the upgrade is waiting for, or why it stopped."),
  nodes: z
    .array(
      z.object({
        name: z.string().describe("Node name."),
        role: z.enum(["server", "worker"]).describe("Whether it runs the control plane."),
        version: z.string().describe("The version that the node's kubelet reports."),
        isReady: z.boolean().describe("Whether the Kubernetes Node is Ready."),
        isAway: z.boolean().describe("Whether the node is unreachable. It is upgraded when it returns."),
      }),
    )
    .describe("The nodes, in upgrade order."),
});
export type UpgradeReport = z.infer<typeof UpgradeReport>;

/** `POST /v1/leave`. */
export const LeaveRequest = z.object({
  anyway: z.boolean().optional().describe("Whether a server leaves even if no other node can replace it."),
});
export type LeaveRequest = z.infer<typeof LeaveRequest>;

/** `POST /v1/leave`: the node that left. */
export const LeaveResponse = z.object({
  name: z.string().describe("Name of the node that left."),
  clusterId: z
    .string()
    .describe("The cluster that the node left. The node keeps its index and its admission."),
});
export type LeaveResponse = z.infer<typeof LeaveResponse>;

/** `POST /v1/revoke`: an administrator permanently removes a node. Servers only. */
export const RevokeRequest = z.object({
  node: z
    .string()
    .max(80)
    .describe("The node's name, or its public key (`ed25519:` and 64 hexadecimal digits)."),
});
export type RevokeRequest = z.infer<typeof RevokeRequest>;

export const RevokeResponse = z.object({
  name: z.string().describe("Name of the node that is revoked."),
  nodeId: z.string().describe("Its public key, which is never admitted again."),
  revokedAt: z.iso.datetime().describe("When the node was first revoked."),
  wasServer: z.boolean().describe("Whether the node held the cluster's keys, which must then be replaced."),
  retiredJoinKeys: z
    .array(z.string())
    .describe("IDs of the join keys that the node knew. New nodes that use one of them need approval."),
});
export type RevokeResponse = z.infer<typeof RevokeResponse>;

/** A node that is waiting for approval. */
export const PendingNodeEntry = z.object({
  name: z.string().describe("Its node name."),
  nodeId: z.string().describe("The node's public key, to which the approval applies."),
  appliedAt: z.iso.datetime().describe("When the node last requested to join, at most ten minutes ago."),
  isApproved: z.boolean().describe("Whether the node is approved and about to be admitted."),
});
export type PendingNodeEntry = z.infer<typeof PendingNodeEntry>;

/** `GET /v1/pending`. */
export const PendingNodeList = z.array(PendingNodeEntry);

/**
 * `POST /v1/approve`: an administrator approves a node, which need not have requested to join yet. Servers
 * only.
 */
export const ApproveRequest = z.object({
  node: z.string().max(80).describe("The node name or the node's public key."),
});
export type ApproveRequest = z.infer<typeof ApproveRequest>;

/** `GET /v1/join-keys`: the join keys that this node knows, newest first. */
export const JoinKeyList = z.array(
  z.object({
    id: z.string().describe("16 hexadecimal digits that identify the key without revealing it."),
    joinKey: z.string().describe("The secret key, as written in `joinKey` in the config file."),
    isRetired: z.boolean().describe("Whether nodes with this key need approval."),
    isGiven: z.boolean().describe("Whether this is the key in this node's config file."),
  }),
);
export type JoinKeyList = z.infer<typeof JoinKeyList>;

/** `GET /v1/audit`: the raw audit log, which `cluster-os audit` verifies itself. */
export const AuditResponse = z.object({
  genesis: z.base64().describe("The signed genesis record."),
  entries: z
    .array(z.base64().nullable())
    .describe("The signed entries, oldest first. A missing entry is null."),
  head: z.base64().optional().describe("The newest entry that this node has learned of from other members."),
});
export type AuditResponse = z.infer<typeof AuditResponse>;
