import { toHex } from "@cluster-os/std";
import type { BasePlacement, NodePlacement } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { K3S, K3S_UNITS } from "../../k3s-settings.ts";
import { memberUrl, normalizeK3sMember } from "../../plan/k3s.ts";
import { renderKubeletDropIn, renderResolvConf } from "../../render/k3s.ts";
import { API_URL, PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { Etcd, type EtcdAccess } from "../etcd/etcd.ts";
import { readPlacement, configureHost } from "../kubeadm/host-setup.ts";
import type { DetectedRole } from "../status.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** Allows for copying gigabytes, even from a USB drive. */
const IMAGES_TIMEOUT_MS = 300_000;

/** Links the image archives into the directory from which k3s imports them. k3s includes its own container runtime. */
export async function prepareK3s(context: Pick<Context, "host">, signal: AbortSignal): Promise<void> {
  await execute(context, K3S.linkImages, [K3S.images, ...K3S.packagedImages], signal, IMAGES_TIMEOUT_MS);
}

/** Sets up everything that k3s needs on the host, except its configuration file. Idempotent. */
export async function configureK3sHost(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const facts = await host.inspect();
  const dropIn = renderKubeletDropIn(
    placement,
    facts,
    timeoutsOf(host),
    await host.readFile(K3S.kubeletDropIn),
  );
  await host.writeFile(K3S.kubeletDropIn, dropIn, 0o644);
  await host.writeFile(K3S.resolvConf, renderResolvConf(facts), 0o644);
  await configureHost(context, placement, signal);
}

/** Prepares the images and the host concurrently, because they are independent. */
export async function prepareNode(
  context: Context,
  placement: NodePlacement,
  signal: AbortSignal,
): Promise<void> {
  await Promise.all([
    context.prepare(signal),
    configureK3sHost(context, placement, signal).then(() => context.balancer.configure(placement, signal)),
  ]);
}

export async function hasEtcdData({ host }: Context): Promise<boolean> {
  return (await host.list(`${K3S.server}/db/etcd`)).includes("member");
}

/** Writes a token to a file that only root can read. */
export async function writeToken({ host }: Context, path: string, token: string): Promise<void> {
  await host.makeFolder(K3S.tokens, 0o700);
  await host.writeFile(path, `${token}\n`, 0o600);
}

export function newToken({ rng }: Context): string {
  return toHex(rng.bytes(32));
}

/**
 * Copies the administrator's kubeconfig and the CA certificate to the paths that all distributions share. k3s's own kubeconfig
 * points at the local API server; the copy points at the balancer.
 */
export async function copyAdminAccess({ host }: Context): Promise<void> {
  const [kubeconfig, ca] = await Promise.all([host.readFile(K3S.kubeconfig), host.readFile(K3S.serverCa)]);
  if (kubeconfig === undefined || ca === undefined) {
    throw new KubernetesError(
      `k3s is running, but has not written ${kubeconfig === undefined ? K3S.kubeconfig : K3S.serverCa}`,
    );
  }
  await host.writeFile(
    PATHS.adminKubeconfig,
    kubeconfig.replace(/^(\s*server:\s*).*$/m, `$1${API_URL}`),
    0o600,
  );
  await host.writeFile(PATHS.caCertificate, ca, 0o644);
}

/** k3s can renew the administrator's certificate at any start. It rewrites its file in place, with the key last. */
export async function refreshAccess(context: Context): Promise<void> {
  const kubeconfig = await context.host.readFile(K3S.kubeconfig);
  if (kubeconfig?.includes("client-key-data")) await copyAdminAccess(context);
}

/** Returns the endpoint and credentials for this server's etcd member. */
export function etcdAccess(placement: Pick<BasePlacement, "meshAddress">): EtcdAccess {
  return {
    url: memberUrl(placement.meshAddress),
    ca: `${K3S.etcdPki}/server-ca.crt`,
    certificate: `${K3S.etcdPki}/client.crt`,
    key: `${K3S.etcdPki}/client.key`,
    normalizeMember: normalizeK3sMember,
  };
}

/** Opens an etcd client with this server's keys. Throws if the node is not a server. */
export async function openEtcd(
  { host }: Context,
  placement: Pick<BasePlacement, "meshAddress">,
): Promise<Etcd> {
  const etcd = await Etcd.open(host, etcdAccess(placement));
  if (etcd) return etcd;
  throw new KubernetesError("only a server can do this: this node has no etcd");
}

/** Detects the node's role from its token files: a server has the shared server token, and a worker has its join token. */
export async function detectK3sRole(context: Context): Promise<DetectedRole> {
  const { host } = context;
  const isServer = (await host.readFile(K3S.serverToken)) !== undefined;
  const isWorker = !isServer && (await host.readFile(K3S.joinToken)) !== undefined;
  if (!isServer && !isWorker)
    return { kind: "none", unit: K3S_UNITS.worker, etcd: etcdAccess({ meshAddress: "" }) };
  return {
    kind: isServer ? "server" : "worker",
    unit: isServer ? K3S_UNITS.server : K3S_UNITS.worker,
    etcd: etcdAccess(await readPlacement(context)),
  };
}
