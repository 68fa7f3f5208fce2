import { z } from "zod";
import { KubernetesError } from "../../errors.ts";
import {
  certificateOfKubeconfig,
  certificateExpiry,
  evaluateCertificates,
  type CertificateState,
} from "../../plan/certificates.ts";
import { renderRenewalConfiguration } from "../../render/kubeadm.ts";
import { CONTROL_PLANE_PODS, PATHS } from "../../settings.ts";
import { killContainers, runningContainers, stopContainers } from "./containers.ts";
import { kubeadm, type Context } from "../context.ts";
import { readPlacement } from "./host-setup.ts";
import { installedVersion } from "./version.ts";
import { waitForLocalApiServer } from "./wait-for-local-api-server.ts";
import { waitForLocalEtcd } from "../etcd/wait-for-local-etcd.ts";
import { flush } from "../host/flush.ts";
import { withSecretFile } from "../host/secret-files.ts";

const PKI = `${PATHS.kubernetes}/pki`;

/** The certificate and key pairs that `kubeadm certs renew all` regenerates, without their file extensions. */
const PAIRS = [
  ...["etcd/server", "etcd/peer", "etcd/healthcheck-client"],
  ...["apiserver", "apiserver-kubelet-client", "apiserver-etcd-client", "front-proxy-client"],
].map((name) => `${PKI}/${name}`);

/** The kubeconfigs that it regenerates. Components read them only at startup. super-admin.conf exists only on the first server. */
const KUBECONFIGS = ["controller-manager", "scheduler", "admin", "super-admin"].map(
  (name) => `${PATHS.kubernetes}/${name}.conf`,
);

/**
 * Marks a renewal in progress and holds a backup of the old files. kubeadm replaces them one by one and not atomically, so a
 * power cut can leave partial files. The backup is emptied before the restarts in order. The file is in the PKI directory, so
 * that it is wiped when the node stops being a server.
 */
const RENEWAL_JOURNAL = `${PKI}/renewal.json`;
const Backup = z.record(z.string(), z.string());
type Backup = z.infer<typeof Backup>;

/** Lists the containers that started with the old certificates, so that a resumed renewal restarts none twice. */
const OUTDATED_CONTAINERS = `${PKI}/renewal-containers`;

const RESTART_ORDER = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;

/** Returns the state of a server's certificates. A worker has only the kubelet's, which the kubelet renews itself. */
export async function certificateState(context: Context): Promise<CertificateState> {
  const { host } = context;
  if ((await host.readFile(`${PATHS.manifests}/kube-apiserver.yaml`)) === undefined) return "current";
  if ((await host.readFile(RENEWAL_JOURNAL)) !== undefined) return "begun";
  return stateOfFiles(context);
}

async function stateOfFiles(context: Context): Promise<CertificateState> {
  const { clock, certificateLifeMs } = context;
  const expiries = (await readCertificates(context)).map(certificateExpiry);
  return evaluateCertificates(expiries, { wallTime: clock.wallTime(), lifeMs: certificateLifeMs() });
}

/**
 * Renews all certificates, and stops the control plane's containers, which the kubelet restarts. It changes no manifest, because
 * a kubelet replaces no pod until it has reached the API.
 */
export async function renewCertificates(context: Context, signal: AbortSignal): Promise<void> {
  const { host } = context;
  const saved = await host.readFile(RENEWAL_JOURNAL);
  if (saved !== undefined) await restoreBackup(context, Backup.parse(JSON.parse(saved)));
  const hasExpired = (await stateOfFiles(context)) === "expired";
  if (hasExpired || saved !== "{}") await renewFiles(context, signal);
  if (hasExpired) {
    // They serve nobody, and may not become healthy until the other servers have renewed theirs.
    await killContainers(context, CONTROL_PLANE_PODS, signal);
  } else {
    await host.writeFile(RENEWAL_JOURNAL, "{}", 0o600);
    await restartInOrder(context, signal);
  }
  await host.remove(RENEWAL_JOURNAL);
  await host.remove(OUTDATED_CONTAINERS);
  const state = await certificateState(context);
  if (state !== "current") {
    throw new KubernetesError(`kubeadm renewed this server's certificates, but they are still ${state}`);
  }
}

async function restartInOrder(context: Context, signal: AbortSignal): Promise<void> {
  const placement = await readPlacement(context);
  const outdated = await outdatedContainers(context, signal);
  for (const pod of RESTART_ORDER) {
    const ids = (await runningContainers(context, [pod], signal)).filter((id) => outdated.includes(id));
    await stopContainers(context, ids, signal);
    // An earlier attempt may have stopped the component, so these waits do not depend on `ids`.
    if (pod === "etcd") await waitForLocalEtcd(context, placement.nodeName, signal);
    if (pod === "kube-apiserver") await waitForLocalApiServer(context, placement, signal);
  }
}

async function outdatedContainers(context: Context, signal: AbortSignal): Promise<readonly string[]> {
  const saved = await context.host.readFile(OUTDATED_CONTAINERS);
  if (saved !== undefined) return saved.split("\n");
  const ids = await runningContainers(context, CONTROL_PLANE_PODS, signal);
  await context.host.writeFile(OUTDATED_CONTAINERS, ids.join("\n"), 0o600);
  return ids;
}

/** Backs up the files and renews them. Restores the old ones if kubeadm fails. */
async function renewFiles(context: Context, signal: AbortSignal): Promise<void> {
  const { host } = context;
  await host.remove(OUTDATED_CONTAINERS);
  const before = await readAll(context);
  await host.writeFile(RENEWAL_JOURNAL, JSON.stringify(before), 0o600);
  const configuration = renderRenewalConfiguration(
    await installedVersion(context),
    await readPlacement(context),
    context.certificateLifeMs(),
  );
  try {
    await withSecretFile(context, "renewal.yaml", configuration, (path) =>
      kubeadm(context, "renew-certificates", ["certs", "renew", "all", "--config", path], signal),
    );
  } catch (error) {
    await restoreBackup(context, before);
    await host.remove(RENEWAL_JOURNAL);
    throw error;
  }
  await flush(context, signal);
}

/** Reads all files that kubeadm is about to replace, keyed by path. */
async function readAll({ host }: Context): Promise<Backup> {
  const pairs = PAIRS.flatMap((pair) => [`${pair}.crt`, `${pair}.key`]);
  const all: Backup = {};
  for (const path of [...pairs, ...KUBECONFIGS]) {
    const content = await host.readFile(path);
    if (content !== undefined) all[path] = content;
  }
  return all;
}

async function restoreBackup({ host }: Context, before: Backup): Promise<void> {
  for (const [path, content] of Object.entries(before))
    await host.writeFile(path, content, path.endsWith(".crt") ? 0o644 : 0o600);
}

/** Reads all existing certificates as PEM. Missing ones are skipped, because a renewal does not recreate them. */
async function readCertificates({ host }: Context): Promise<readonly string[]> {
  const certificates = await Promise.all(PAIRS.map((pair) => host.readFile(`${pair}.crt`)));
  const kubeconfigs = await Promise.all(KUBECONFIGS.map((path) => host.readFile(path)));
  return [
    ...certificates.flatMap((pem) => pem ?? []),
    ...kubeconfigs.flatMap((text) => (text === undefined ? [] : [certificateOfKubeconfig(text)])),
  ];
}
