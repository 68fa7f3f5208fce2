import { z } from "zod";
import { AlertTestReport } from "./alerts.ts";
import { BackupDiskAccess, BackupDiskRequest } from "./backup/disk.ts";
import { ClusterStatus, MemberList } from "./cli-output.ts";
import { FirewallReport } from "./firewall.ts";
import {
  AgentCertificateResponse,
  AgentCertificateRequest,
  ApproveRequest,
  AuditResponse,
  JoinKeyList,
  LeaveResponse,
  LeaveRequest,
  PendingNodeEntry,
  PendingNodeList,
  RecoverResponse,
  RecoverRequest,
  RevokeResponse,
  RevokeRequest,
  UpgradeReport,
  UpgradeRequest,
} from "./local-operations.ts";
import { HOSTS_ROUTES } from "./hosts.ts";
import { RELEASE_ROUTES } from "./release-upgrade.ts";
import { NodeStatus } from "./node-status.ts";
import { GossipKeyReport } from "./gossip-keys.ts";
import { SHUTDOWN_ROUTES } from "./shutdown.ts";
import { SupportReportResponse, SupportReportRequest } from "./support.ts";

/** The socket of bootstrap's read-only endpoints. Root and the group {@link LOCAL_API_GROUP} may open it. */
export const LOCAL_API_SOCKET = "/run/cluster-os/bootstrap.sock";

/** The socket that also serves the root-only endpoints. Only root may open it. */
export const LOCAL_API_ROOT_SOCKET = "/run/cluster-os/root.sock";

/** The system group for users with read-only access. The package creates it. */
export const LOCAL_API_GROUP = "cluster-os";

/** The prefix of every path. It changes when a response would no longer match its path's schema. */
export const LOCAL_API_VERSION = "v1";

/** The body of every response other than 200. 503 means "retry later", and 4xx is final. */
export const LocalApiProblem = z.object({
  error: z.string().describe("What failed, why, and how to fix it."),
  endpoints: z.array(z.string()).optional().describe("The available paths, if the requested one is unknown."),
});
export type LocalApiProblem = z.infer<typeof LocalApiProblem>;

/** An endpoint's access level. `group` allows root and the members of {@link LOCAL_API_GROUP}. */
export type LocalApiAccess = "group" | "root";

export interface LocalApiEndpoint {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly access: LocalApiAccess;
  readonly description: string;
  readonly request?: z.ZodType;
  readonly answer: z.ZodType;
  /** How long a client waits, if its own timeout is shorter. */
  readonly timeoutMs?: number;
}

/** The routes of the local API. The server, the client and the reference page are derived from this table. */
export const LOCAL_API = {
  status: {
    method: "GET",
    path: "/v1/status",
    access: "group",
    description: "The status of this node.",
    answer: NodeStatus,
  },
  cluster: {
    method: "GET",
    path: "/v1/cluster",
    access: "group",
    description: "The cluster as seen by this node, as printed by `cluster-os status -o json`.",
    answer: ClusterStatus,
  },
  members: {
    method: "GET",
    path: "/v1/members",
    access: "group",
    description: "All admitted members, as printed by `cluster-os members -o json`.",
    answer: MemberList,
  },
  firewall: {
    method: "GET",
    path: "/v1/firewall",
    access: "group",
    description:
      "This node's firewall rules and the changes that the config file would make, as printed by `cluster-os firewall -o json`.",
    answer: FirewallReport,
  },
  ringKeys: {
    method: "GET",
    path: "/v1/ring-keys",
    access: "group",
    description:
      "The ring key that encrypts gossip and which members have the newest one, as printed by `cluster-os key status -o json`.",
    answer: GossipKeyReport,
  },
  rotateRingKey: {
    method: "POST",
    path: "/v1/rotate-ring-key",
    access: "root",
    description:
      "Creates a new ring key and distributes it to all admitted members, unless a rotation is already in progress. " +
      "Returns 409 on a node that is not a server.",
    answer: GossipKeyReport,
  },
  agentCertificate: {
    method: "POST",
    path: "/v1/agent-certificate",
    access: "root",
    description: "Issues a client certificate for this node's node-agent. A server has the cluster sign it.",
    request: AgentCertificateRequest,
    answer: AgentCertificateResponse,
    // A server has the cluster sign it, which takes as long as the slowest of three nodes.
    timeoutMs: 30_000,
  },
  leave: {
    method: "POST",
    path: "/v1/leave",
    access: "root",
    description:
      "Makes this node leave the cluster. A server first hands over its control-plane role. The node then stops its " +
      "workloads, notifies the other members and stays out until it gets a request to join. Returns 409 if no node can " +
      "replace a server, unless `anyway` is true. Canceling the request cancels the departure.",
    request: LeaveRequest,
    answer: LeaveResponse,
    // A server first hands over its control-plane role, and all pods on the node are stopped.
    timeoutMs: 900_000,
  },
  recover: {
    method: "POST",
    path: "/v1/recover",
    access: "root",
    description:
      "Recovers from a permanent loss of etcd quorum. Restarts etcd on this server alone, from its own data or a " +
      "snapshot. The other servers become workers when they return. Writes that this node never received are lost. " +
      "Without confirmation, this is a dry run.",
    request: RecoverRequest,
    answer: RecoverResponse,
    timeoutMs: 600_000,
  },
  upgrade: {
    method: "GET",
    path: "/v1/kubernetes-upgrade",
    access: "group",
    description:
      "Each node's Kubernetes version and the progress of an upgrade, as printed by `cluster-os upgrade status -o " +
      "json`. Requires a ready server, like `revoke`.",
    answer: UpgradeReport,
    timeoutMs: 30_000,
  },
  upgradeKubernetes: {
    method: "POST",
    path: "/v1/kubernetes-upgrade",
    access: "root",
    description:
      "Upgrades all nodes to the Kubernetes version of a package, one at a time and servers first, while all other " +
      "nodes are healthy. Requires a ready server, like `revoke`. Without confirmation, this is a dry run.",
    request: UpgradeRequest,
    answer: UpgradeReport,
    // The packages of all steps and architectures are copied and inspected.
    timeoutMs: 360_000,
  },
  ...RELEASE_ROUTES,
  ...HOSTS_ROUTES,
  ...SHUTDOWN_ROUTES,
  revoke: {
    method: "POST",
    path: "/v1/revoke",
    access: "root",
    description:
      "Permanently removes a node from the cluster. Requires a ready server; other nodes return 409 and name the servers.",
    request: RevokeRequest,
    answer: RevokeResponse,
    timeoutMs: 30_000,
  },
  pending: {
    method: "GET",
    path: "/v1/pending",
    access: "group",
    description: "The nodes that are waiting for approval. Requires a ready server, like `revoke`.",
    answer: PendingNodeList,
  },
  approve: {
    method: "POST",
    path: "/v1/approve",
    access: "root",
    description:
      "Approves a waiting node, or a node that has not requested to join yet. Requires a ready server, like `revoke`.",
    request: ApproveRequest,
    answer: PendingNodeEntry,
  },
  joinKeys: {
    method: "GET",
    path: "/v1/join-keys",
    access: "root",
    description: "The join keys that this node knows, newest first.",
    answer: JoinKeyList,
  },
  rotateJoinKey: {
    method: "POST",
    path: "/v1/join-key",
    access: "root",
    description: "Creates a new join key and retires all others. Requires a ready server, like `revoke`.",
    answer: JoinKeyList,
  },
  audit: {
    method: "GET",
    path: "/v1/audit",
    access: "group",
    description: "The signed audit log. Requires a ready server, like `revoke`.",
    answer: AuditResponse,
    // After years, the log has several megabytes.
    timeoutMs: 30_000,
  },
  testAlerts: {
    method: "POST",
    path: "/v1/test-alerts",
    access: "root",
    description: "Sends a test alert to every receiver, and waits for the results. Requires a server.",
    answer: AlertTestReport,
    timeoutMs: 240_000,
  },
  openBackupDisk: {
    method: "POST",
    path: "/v1/open-backup-disk",
    access: "root",
    description: "Makes the node with the backup disk serve it for three minutes. Requires a server.",
    request: BackupDiskRequest,
    answer: BackupDiskAccess,
    timeoutMs: 300_000,
  },
  supportReport: {
    method: "POST",
    path: "/v1/support-report",
    access: "root",
    description: "Another node's part of a support bundle. Requires a server.",
    request: SupportReportRequest,
    answer: SupportReportResponse,
    timeoutMs: 270_000,
  },
} as const satisfies Readonly<Record<string, LocalApiEndpoint>>;

export type LocalApiName = keyof typeof LOCAL_API;

/** A route as a function. It takes the route's request, if there is one, and then `Rest`. */
export type LocalApiFunction<Name extends LocalApiName, Rest extends unknown[]> = (
  ...args: (typeof LOCAL_API)[Name] extends { request: infer Schema }
    ? [request: z.output<Schema>, ...Rest]
    : Rest
) => Promise<z.output<(typeof LOCAL_API)[Name]["answer"]>>;

/** The HTTP status and response body for a rejected request. */
export interface LocalApiRejection {
  readonly status: 403 | 404 | 405;
  readonly problem: LocalApiProblem;
}

/**
 * Routes a request that arrived on a socket with the given access. A rejection gives the reason and lists the
 * available endpoints.
 */
export function findEndpoint(
  method: string,
  path: string,
  access: LocalApiAccess,
): LocalApiName | LocalApiRejection {
  const entries = Object.entries(LOCAL_API) as [LocalApiName, LocalApiEndpoint][];
  const endpoints = entries
    .filter(([, endpoint]) => isAllowed(endpoint, access))
    .map(([, endpoint]) => `${endpoint.method} ${endpoint.path}`);
  const reject = (status: LocalApiRejection["status"], error: string): LocalApiRejection => ({
    status,
    problem: { error, endpoints },
  });
  const here = entries.filter(([, endpoint]) => endpoint.path === path);
  const found = here.find(([, endpoint]) => endpoint.method === method);
  if (found) {
    const [name, endpoint] = found;
    if (isAllowed(endpoint, access)) return name;
    return reject(403, `${method} ${path} requires root and the socket ${LOCAL_API_ROOT_SOCKET}`);
  }
  const [other] = here;
  if (other) return reject(405, `${path} requires ${other[1].method}, not ${method}`);
  const version = /^\/(v[0-9]+)\//.exec(path)?.[1];
  if (version !== undefined && version !== LOCAL_API_VERSION)
    return reject(404, `this bootstrap supports ${LOCAL_API_VERSION} of the local API, not ${version}`);
  return reject(404, `this version of bootstrap has no ${method} ${path}`);
}

function isAllowed(endpoint: LocalApiEndpoint, access: LocalApiAccess): boolean {
  return access === "root" || endpoint.access === "group";
}
