import type { K3sServerCredentials } from "../../credentials.ts";
import type {
  InitServerRequest,
  JoinServerRequest,
  JoinWorkerRequest,
  NodePlacement,
} from "../../distribution.ts";
import { K3S, K3S_UNITS } from "../../k3s-settings.ts";
import { k3sServerCredentials, workerCredentials } from "../../plan/credentials.ts";
import { memberOf, withServer } from "../../plan/etcd.ts";
import { secureServerToken, secureToken } from "../../plan/k3s.ts";
import { renderAgentConfig, renderServerConfig } from "../../render/k3s.ts";
import { PATHS } from "../../settings.ts";
import { applyClusterDns } from "../kubeadm/cluster-dns.ts";
import type { Context } from "../context.ts";
import { readServerFile } from "../kubeadm/credentials.ts";
import { openAdminClient } from "../admin-client.ts";
import { waitForLocalApiServer } from "../kubeadm/wait-for-local-api-server.ts";
import { copyAdminAccess, writeToken, newToken, openEtcd, prepareNode } from "./host-setup.ts";
import { installedVersion } from "../kubeadm/version.ts";
import { markConfigurationApplied, startK3s, stopK3s } from "./unit.ts";
import { pollOn, timeoutsOf } from "../host/timeouts.ts";

/** k3s checks every 15 s whether a learner has caught up, and removes one that has not done so within minutes. */
const VOTER_TIMEOUT_MS = 120_000;

export async function initServer(
  context: Context,
  request: InitServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const self = { nodeName: request.nodeName, address: request.meshAddress };
  await prepareNewNode(context, { ...request, servers: withServer(request.servers, self) }, signal);
  const serverToken = newToken(context);
  // Use the short token format, because the CA whose hash is in the secure format does not exist yet.
  await writeToken(context, K3S.serverToken, serverToken);
  await writeToken(context, K3S.agentToken, newToken(context));
  await host.writeFile(K3S.config, renderServerConfig(request, "found", timeoutsOf(host)), 0o600);
  await startK3s(context, "server", signal);
  await waitForLocalApiServer(context, request, signal, K3S.serverCa);
  await copyAdminAccess(context);
  // From its next start on, this server joins an existing cluster and never initializes a new one.
  const ca = await readServerFile(context, PATHS.caCertificate);
  await writeToken(context, K3S.serverToken, secureServerToken(ca, serverToken));
  await host.writeFile(K3S.config, renderServerConfig(request, "join", timeoutsOf(host)), 0o600);
  await markConfigurationApplied(context);
  const api = await openAdminClient(host);
  // The balancer starts to listen only after its own health check has passed.
  await pollOn(host, () => applyClusterDns(context, api, request.addressPlan, signal).then(() => true), {
    what: "the API to accept the cluster DNS through the local balancer",
    timeoutMs: 30_000,
    everyMs: 200,
    signal,
  });
}

export async function joinServer(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const credentials = k3sServerCredentials(request);
  await prepareNewNode(context, request, signal);
  await becomeServer(context, request, credentials, signal);
}

export async function joinWorker(
  context: Context,
  request: JoinWorkerRequest,
  signal: AbortSignal,
): Promise<void> {
  const credentials = workerCredentials(request, "k3s");
  await prepareNewNode(context, request, signal);
  await context.host.writeFile(PATHS.caCertificate, credentials.caCertificate, 0o644);
  await becomeWorker(context, request, secureToken(credentials.caCertificate, credentials.token), signal);
}

/** Restarts k3s as a server in the same data directory. The node keeps its name, password and containers. */
export async function promote(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const credentials = k3sServerCredentials(request);
  await prepareNode(context, request, signal);
  await stopK3s(context, "worker", signal);
  await becomeServer(context, request, credentials, signal);
  await context.host.remove(K3S.joinToken);
}

/** Also records the version that is about to run, because the installed one changes earlier in an upgrade. */
async function prepareNewNode(
  context: Context,
  placement: NodePlacement,
  signal: AbortSignal,
): Promise<void> {
  await prepareNode(context, placement, signal);
  await context.host.writeFile(
    K3S.runningVersion,
    `${await installedVersion(context, K3S.version)}\n`,
    0o644,
  );
}

/** Starts k3s as an agent. The token authenticates its first request, and its certificate all later ones. */
export async function becomeWorker(
  context: Context,
  placement: NodePlacement,
  token: string,
  signal: AbortSignal,
): Promise<void> {
  await writeToken(context, K3S.joinToken, token);
  await context.host.writeFile(K3S.config, renderAgentConfig(placement), 0o600);
  await startK3s(context, "worker", signal);
}

async function becomeServer(
  context: Context,
  request: JoinServerRequest,
  { caCertificate, serverToken, agentToken }: K3sServerCredentials,
  signal: AbortSignal,
): Promise<void> {
  await writeToken(context, K3S.serverToken, secureServerToken(caCertificate, serverToken));
  await writeToken(context, K3S.agentToken, agentToken);
  const config = renderServerConfig(request, "join", timeoutsOf(context.host));
  await context.host.writeFile(K3S.config, config, 0o600);
  await startK3s(context, "server", signal);
  await waitForLocalApiServer(context, request, signal, K3S.serverCa);
  await copyAdminAccess(context);
  await becomeVoter(context, request, signal);
}

/** Waits for the promotion to voter. k3s joins as a learner, and the leader promotes it automatically. */
async function becomeVoter(context: Context, placement: NodePlacement, signal: AbortSignal): Promise<void> {
  const etcd = await openEtcd(context, placement);
  const self = { nodeName: placement.nodeName, address: placement.meshAddress };
  await pollOn(
    context.host,
    async () => {
      const members = await etcd.members(signal, 2000).catch(() => []);
      return memberOf(members, self)?.isLearner === false;
    },
    {
      what: `this node to become an etcd voter (see journalctl -u ${K3S_UNITS.server})`,
      timeoutMs: VOTER_TIMEOUT_MS,
      everyMs: 200,
      signal,
    },
  );
}
