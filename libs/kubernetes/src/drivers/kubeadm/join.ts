import { toBase64 } from "@cluster-os/std";
import type { KubeadmServerCredentials, WorkerCredentials } from "../../credentials.ts";
import type {
  InitServerRequest,
  JoinServerRequest,
  JoinWorkerRequest,
  NodePlacement,
} from "../../distribution.ts";
import { kubeadmServerCredentials, workerCredentials } from "../../plan/credentials.ts";
import { withServer } from "../../plan/etcd.ts";
import { compareVersions } from "../../plan/versions.ts";
import { renderDiscoveryKubeconfig } from "../../render/discovery.ts";
import { renderInitConfiguration, renderJoinConfiguration } from "../../render/kubeadm.ts";
import { renderSecretsEncryption } from "../../render/secrets.ts";
import { LABELS_OF_SERVERS, PATHS } from "../../settings.ts";
import { applyClusterDns } from "./cluster-dns.ts";
import { kubeadm, runConcurrently, type Context } from "../context.ts";
import { joinEtcd } from "../etcd/join.ts";
import { waitForLocalApiServer } from "./wait-for-local-api-server.ts";
import { openAdminClient } from "../admin-client.ts";
import { patchNode } from "../nodes.ts";
import { pointKubeletAtBalancer } from "./leave.ts";
import { configureKubeadmHost } from "./host-setup.ts";
import { bootstrapToken, withSecretFile } from "../host/secret-files.ts";
import { installedVersion } from "./version.ts";
import { pollOn, timeoutsOf } from "../host/timeouts.ts";

const LABELS_TIMEOUT_MS = 120_000;

export async function initServer(
  context: Context,
  request: InitServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const { host, rng } = context;
  const self = { nodeName: request.nodeName, address: request.meshAddress };
  await prepareNode(context, { ...request, servers: withServer(request.servers, self) }, signal);
  const preflight = await preflightArgs(context);
  await host.writeFile(PATHS.secretsEncryption, renderSecretsEncryption(toBase64(rng.bytes(32))), 0o600);
  await withSecretFile(
    context,
    "init.yaml",
    renderInitConfiguration(
      await installedVersion(context),
      request,
      bootstrapToken(rng),
      timeoutsOf(host),
      context.certificateLifeMs(),
    ),
    (path) =>
      runConcurrently(
        signal,
        (both) => kubeadm(context, "init", ["init", "--config", path, ...preflight], both),
        (both) => registerEarly(context, request, path, both),
      ),
  );
  const api = await openAdminClient(host);
  await applyClusterDns(context, api, request.addressPlan, signal);
}

export async function joinWorker(
  context: Context,
  request: JoinWorkerRequest,
  signal: AbortSignal,
): Promise<void> {
  const credentials = workerCredentials(request, "kubeadm");
  await prepareNode(context, request, signal);
  await kubeadmJoin(context, "join-worker", request, credentials, [], signal);
}

export async function joinServer(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const credentials = kubeadmServerCredentials(request);
  await prepareNode(context, request, signal);
  await becomeServer(context, "join-server", request, credentials, [], signal);
}

/**
 * Restarts the kubelet as soon as the API server is ready. The kubelet retries its registration with a back-off of up to seven
 * seconds, and kubeadm waits for it. The restart is needed anyway: kubeadm's second-to-last phase switches the kubelet to a
 * rotating certificate and then restarts it.
 */
async function registerEarly(
  context: Context,
  placement: NodePlacement,
  configPath: string,
  signal: AbortSignal,
): Promise<void> {
  await waitForLocalApiServer(context, placement, signal);
  await kubeadm(
    context,
    "init-kubelet",
    ["init", "phase", "kubelet-finalize", "all", "--config", configPath],
    signal,
  );
}

/**
 * Promotes a worker, which keeps its kubelet, certificate, pods and network. `kubeadm join` runs without the phases that create
 * them, because those reject an existing node.
 */
export async function promote(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const credentials = kubeadmServerCredentials(request);
  await prepareNode(context, request, signal);
  await becomeServer(context, "promote", request, credentials, ["preflight", "kubelet-start"], signal);
}

async function becomeServer(
  context: Context,
  operation: string,
  request: JoinServerRequest,
  credentials: KubeadmServerCredentials,
  skipped: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  await host.writeFile(PATHS.secretsEncryption, renderSecretsEncryption(credentials.secretsKey), 0o600);
  // kubeadm's etcd health check would consider this node's unfinished member unhealthy.
  const phases = [...skipped, "check-etcd", "etcd-join", "control-plane-join", "wait-control-plane"];
  await runConcurrently(
    signal,
    (both) =>
      kubeadmJoin(context, operation, request, credentials, [`--skip-phases=${phases.join(",")}`], both),
    (both) => joinEtcd(context, request, both),
  );
  const api = await openAdminClient(host);
  const labels = Object.fromEntries(LABELS_OF_SERVERS.map((label) => [label, ""]));
  // This node is a voter now and would have to leave etcd to retry the join, so wait for a slow API.
  await pollOn(
    host,
    () => patchNode(api, request.nodeName, { metadata: { labels } }, signal).then(() => true),
    {
      what: "the API to accept this server's labels",
      timeoutMs: LABELS_TIMEOUT_MS,
      everyMs: 500,
      signal,
    },
  );
  await waitForLocalApiServer(context, request, signal);
  // Since Kubernetes 1.35, kubeadm points the kubelet at the local API server, so the two would fail together.
  await pointKubeletAtBalancer(context, request.meshAddress, signal);
}

async function kubeadmJoin(
  context: Context,
  operation: string,
  placement: NodePlacement,
  credentials: KubeadmServerCredentials | WorkerCredentials,
  args: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { token, caCertificate } = credentials;
  const server = credentials.role === "server" ? credentials : undefined;
  const preflight = await preflightArgs(context);
  await withSecretFile(context, "discovery.conf", renderDiscoveryKubeconfig(caCertificate), (discovery) =>
    withSecretFile(
      context,
      "join.yaml",
      renderJoinConfiguration(placement, token, discovery, server, timeoutsOf(context.host)),
      (path) => kubeadm(context, operation, ["join", "--config", path, ...args, ...preflight], signal),
    ),
  );
}

/** Since Kubernetes 1.35, kubeadm rejects a host with cgroup v1, although the kubelet is configured to allow it. */
async function preflightArgs(context: Context): Promise<readonly string[]> {
  const isStrict = compareVersions(await installedVersion(context), "v1.35.0") >= 0;
  const isRejected = isStrict && (await context.host.inspect()).cgroupVersion === 1;
  return isRejected ? ["--ignore-preflight-errors=SystemVerification"] : [];
}

/** Prepares the runtime and the host concurrently. They are independent, and the image import may still be running. */
async function prepareNode(context: Context, placement: NodePlacement, signal: AbortSignal): Promise<void> {
  await Promise.all([
    context.prepare(signal),
    configureKubeadmHost(context, placement, signal).then(() =>
      context.balancer.configure(placement, signal),
    ),
  ]);
}
