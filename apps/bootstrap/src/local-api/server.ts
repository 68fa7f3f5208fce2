import { chmod, rm } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import {
  AgentCertificateRequest,
  findEndpoint,
  type AgentCertificateResponse,
  type ClusterStatus,
  type FirewallReport,
  type LeaveResponse,
  type LocalApiAccess,
  type LocalApiName,
  type LocalApiProblem,
  type MemberList,
  type NodeStatus,
  ApproveRequest,
  LeaveRequest,
  RecoverRequest,
  RevokeRequest,
  SupportReportRequest,
  DebianUpdateRequest,
  ReleaseRequest,
  UpgradeRequest,
  BackupDiskRequest,
  type AlertTestReport,
  type BackupDiskAccess,
  type AuditResponse,
  type JoinKeyList,
  type PendingNodeEntry,
  type RecoverResponse,
  type RevokeResponse,
  type GossipKeyReport,
  type SupportReportResponse,
  type DebianAgeReport,
  type ReleaseReport,
  type UpgradeReport,
} from "@cluster-os/api";
import { describeError, type Logger } from "@cluster-os/std";
import { z } from "zod";
import { PeerApiError } from "../peer-api/protocol.ts";

/** The local API's handlers, by endpoint. */
export interface LocalApiHandlers {
  status(): Promise<NodeStatus>;
  cluster(): Promise<ClusterStatus>;
  members(): Promise<MemberList>;
  firewall(): Promise<FirewallReport>;
  agentCertificate(request: AgentCertificateRequest, signal: AbortSignal): Promise<AgentCertificateResponse>;
  ringKeys(): Promise<GossipKeyReport>;
  rotateRingKey(): Promise<GossipKeyReport>;
  /** Aborting the signal cancels the departure during the handover. */
  leave(request: LeaveRequest, signal: AbortSignal): Promise<LeaveResponse>;
  recover(request: RecoverRequest): Promise<RecoverResponse>;
  release(): Promise<ReleaseReport>;
  upgradeRelease(request: ReleaseRequest): Promise<ReleaseReport>;
  updateDebian(request: DebianUpdateRequest): Promise<ReleaseReport>;
  debianAge(): Promise<DebianAgeReport>;
  cancelRelease(): Promise<ReleaseReport>;
  upgrade(): Promise<UpgradeReport>;
  upgradeKubernetes(request: UpgradeRequest): Promise<UpgradeReport>;
  revoke(request: RevokeRequest): Promise<RevokeResponse>;
  pending(): Promise<readonly PendingNodeEntry[]>;
  approve(request: ApproveRequest): Promise<PendingNodeEntry>;
  joinKeys(): Promise<JoinKeyList>;
  rotateJoinKey(): Promise<JoinKeyList>;
  supportReport(request: SupportReportRequest, signal: AbortSignal): Promise<SupportReportResponse>;
  testAlerts(signal: AbortSignal): Promise<AlertTestReport>;
  openBackupDisk(request: BackupDiskRequest, signal: AbortSignal): Promise<BackupDiskAccess>;
  audit(): Promise<AuditResponse>;
}

export interface LocalApiOptions {
  /** One socket per access level. Permission to open a socket is permission to use its endpoints. */
  readonly sockets: Readonly<Record<LocalApiAccess, string>>;
  readonly handlers: LocalApiHandlers;
  readonly logger: Logger;
}

/**
 * The sockets' modes. They inherit the group of their directory, which the package makes set-group-ID. Connecting to a socket
 * requires write permission on it (unix(7)), so these modes are the only access control.
 */
const MODES = { group: 0o660, root: 0o600 } as const satisfies Record<LocalApiAccess, number>;

const BODY_LIMIT_BYTES = 64 * 1024;

/**
 * Serves the HTTP API through which `cluster-os` and node-agent reach this node's bootstrap. It listens on two Unix sockets: one
 * for root and the group cluster-os, and one for root only. Dispose of it to stop listening.
 */
export async function serveLocalApi(options: LocalApiOptions): Promise<AsyncDisposable> {
  const stopping = new AbortController();
  const listening = new AsyncDisposableStack();
  for (const access of ["group", "root"] as const) {
    const server = createServer(
      { requestTimeout: 10_000 },
      (request, response) => void respond(options, access, request, response, stopping.signal),
    );
    listening.use(await listen(server, options.sockets[access], MODES[access]));
  }
  return {
    [Symbol.asyncDispose]: () => {
      stopping.abort(new Error("bootstrap is stopping"));
      return listening.disposeAsync();
    },
  };
}

async function listen(server: Server, socketPath: string, mode: number): Promise<AsyncDisposable> {
  // A socket left by a killed process would make the bind fail.
  await rm(socketPath, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    // Until its mode is set, the umask restricts it to root.
    server.listen(socketPath, resolve);
  });
  await chmod(socketPath, mode);
  return {
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

async function respond(
  options: LocalApiOptions,
  access: LocalApiAccess,
  request: IncomingMessage,
  response: ServerResponse,
  signal: AbortSignal,
): Promise<void> {
  const send = (status: number, body: unknown): void => {
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  };
  const reject = (status: number, problem: LocalApiProblem): void => send(status, problem);
  try {
    const endpoint = findEndpoint(request.method ?? "", request.url ?? "", access);
    if (typeof endpoint !== "string") return reject(endpoint.status, endpoint.problem);
    const disconnected = new AbortController();
    response.on("close", () => disconnected.abort(new Error("the client closed the connection")));
    send(
      200,
      await dispatch(options.handlers, endpoint, request, AbortSignal.any([signal, disconnected.signal])),
    );
  } catch (error) {
    if (error instanceof PeerApiError) return reject(error.status, { error: describeError(error) });
    if (error instanceof z.ZodError)
      return reject(400, { error: `the request is malformed: ${z.prettifyError(error)}` });
    options.logger.warn("local request failed", { url: request.url, error: describeError(error) });
    reject(503, { error: describeError(error) });
  }
}

async function dispatch(
  handlers: LocalApiHandlers,
  endpoint: LocalApiName,
  request: IncomingMessage,
  signal: AbortSignal,
): Promise<unknown> {
  switch (endpoint) {
    case "status":
      return handlers.status();
    case "cluster":
      return handlers.cluster();
    case "members":
      return handlers.members();
    case "firewall":
      return handlers.firewall();
    case "ringKeys":
      return handlers.ringKeys();
    case "rotateRingKey":
      return handlers.rotateRingKey();
    case "agentCertificate":
      return handlers.agentCertificate(AgentCertificateRequest.parse(await readJson(request)), signal);
    case "leave":
      return handlers.leave(LeaveRequest.parse(await readJson(request)), signal);
    case "recover":
      return handlers.recover(RecoverRequest.parse(await readJson(request)));
    case "upgrade":
    case "release":
    case "debianAge":
    case "cancelRelease":
      return handlers[endpoint]();
    case "updateDebian":
      return handlers.updateDebian(DebianUpdateRequest.parse(await readJson(request)));
    case "upgradeRelease":
      return handlers.upgradeRelease(ReleaseRequest.parse(await readJson(request)));
    case "upgradeKubernetes":
      return handlers.upgradeKubernetes(UpgradeRequest.parse(await readJson(request)));
    case "revoke":
      return handlers.revoke(RevokeRequest.parse(await readJson(request)));
    case "pending":
      return handlers.pending();
    case "approve":
      return handlers.approve(ApproveRequest.parse(await readJson(request)));
    case "joinKeys":
      return handlers.joinKeys();
    case "rotateJoinKey":
      return handlers.rotateJoinKey();
    case "supportReport":
      return handlers.supportReport(SupportReportRequest.parse(await readJson(request)), signal);
    case "testAlerts":
      return handlers.testAlerts(signal);
    case "openBackupDisk":
      return handlers.openBackupDisk(BackupDiskRequest.parse(await readJson(request)), signal);
    case "audit":
      return handlers.audit();
    default:
      return endpoint satisfies never;
  }
}

async function readJson(request: IncomingMessage): Promise<unknown> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of request) {
    size += (part as Buffer).length;
    if (size > BODY_LIMIT_BYTES)
      throw new PeerApiError(413, `the request is larger than the limit of ${BODY_LIMIT_BYTES} bytes`);
    parts.push(part as Buffer);
  }
  try {
    return JSON.parse(Buffer.concat(parts).toString("utf8"));
  } catch (cause) {
    throw new PeerApiError(400, "the request is not JSON", { cause });
  }
}
