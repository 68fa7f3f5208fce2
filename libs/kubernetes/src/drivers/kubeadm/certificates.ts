import { z } from "zod";
import { KubernetesError } from "../../errors.ts";
import {
  certificateOfKubeconfig,
  certificateExpiry,
  evaluateCertificates,
  type CertificateState,
} from "../../plan/certificates.ts";
import { renderRenewalConfiguration } from "../../render/kubeadm.ts";
import { stampOf, withStamp } from "../../render/stamp.ts";
import { CONTROL_PLANE_PODS, PATHS } from "../../settings.ts";
import { killContainers, runningContainers } from "./containers.ts";
import { kubeadm, runConcurrently, type Context } from "../context.ts";
import { readServerFile } from "./credentials.ts";
import { readPlacement } from "./host-setup.ts";
import { installedVersion } from "./version.ts";
import { waitForLocalApiServer } from "./wait-for-local-api-server.ts";
import { waitForLocalEtcd } from "../etcd/wait-for-local-etcd.ts";
import { flush } from "../host/flush.ts";
import { withSecretFile } from "../host/secret-files.ts";
import { replaceManifest } from "./static-pods.ts";
import { pollOn } from "../host/timeouts.ts";

const PKI = `${PATHS.kubernetes}/pki`;

/** The certificate and key pairs that `kubeadm certs renew all` regenerates, without their file extensions. */
const PAIRS = {
  etcd: [`${PKI}/etcd/server`, `${PKI}/etcd/peer`, `${PKI}/etcd/healthcheck-client`],
  "kube-apiserver": [
    `${PKI}/apiserver`,
    `${PKI}/apiserver-kubelet-client`,
    `${PKI}/apiserver-etcd-client`,
    `${PKI}/front-proxy-client`,
  ],
  "kube-controller-manager": [],
  "kube-scheduler": [],
} as const satisfies Record<(typeof CONTROL_PLANE_PODS)[number], readonly string[]>;

/** The kubeconfigs that it regenerates. Components read them only at startup. */
const KUBECONFIGS = {
  etcd: [],
  "kube-apiserver": [],
  "kube-controller-manager": [`${PATHS.kubernetes}/controller-manager.conf`],
  "kube-scheduler": [`${PATHS.kubernetes}/scheduler.conf`],
} as const satisfies Record<(typeof CONTROL_PLANE_PODS)[number], readonly string[]>;
/** The administrators' kubeconfigs, which no component uses. super-admin.conf exists only on the first server. */
const ADMIN_KUBECONFIGS = [PATHS.adminKubeconfig, `${PATHS.kubernetes}/super-admin.conf`];

const ALL_PAIRS = CONTROL_PLANE_PODS.flatMap((pod): readonly string[] => PAIRS[pod]);
const ALL_KUBECONFIGS = [
  ...CONTROL_PLANE_PODS.flatMap((pod): readonly string[] => KUBECONFIGS[pod]),
  ...ADMIN_KUBECONFIGS,
];

/**
 * Marks a renewal in progress and holds a backup of the old files. kubeadm replaces them one by one and not atomically, so a
 * power cut can leave partial files. The backup is emptied before the restarts in order. The file is in the PKI directory, so
 * that it is wiped when the node stops being a server.
 */
const RENEWAL_JOURNAL = `${PKI}/renewal.json`;
const Backup = z.record(z.string(), z.string());
type Backup = z.infer<typeof Backup>;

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

/** Renews all certificates, and restarts the control-plane components so that they load them. */
export async function renewCertificates(context: Context, signal: AbortSignal): Promise<void> {
  const { host } = context;
  const saved = await host.readFile(RENEWAL_JOURNAL);
  if (saved !== undefined) await restoreBackup(context, Backup.parse(JSON.parse(saved)));
  const hasExpired = (await stateOfFiles(context)) === "expired";
  if (hasExpired || saved !== "{}") await renewFiles(context, signal);
  if (hasExpired) {
    // A kubelet replaces no pod until it has reached the API, which may need these certificates. It does restart a container
    // that has exited, if the manifest is unchanged.
    await killContainers(context, CONTROL_PLANE_PODS, signal);
  } else {
    await host.writeFile(RENEWAL_JOURNAL, "{}", 0o600);
    await restartInOrder(context, signal);
  }
  await host.remove(RENEWAL_JOURNAL);
  const state = await certificateState(context);
  if (state !== "current") {
    throw new KubernetesError(`kubeadm renewed this server's certificates, but they are still ${state}`);
  }
}

async function restartInOrder(context: Context, signal: AbortSignal): Promise<void> {
  const placement = await readPlacement(context);
  await restart(context, "etcd", signal);
  await waitForLocalEtcd(context, placement.nodeName, signal);
  await restart(context, "kube-apiserver", signal);
  await waitForLocalApiServer(context, placement, signal);
  await runConcurrently(
    signal,
    (both) => restart(context, "kube-controller-manager", both),
    (both) => restart(context, "kube-scheduler", both),
  );
}

/** Backs up the files and renews them. Restores the old ones if kubeadm fails. */
async function renewFiles(context: Context, signal: AbortSignal): Promise<void> {
  const { host } = context;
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
  const pairs = ALL_PAIRS.flatMap((pair) => [`${pair}.crt`, `${pair}.key`]);
  const all: Backup = {};
  for (const path of [...pairs, ...ALL_KUBECONFIGS]) {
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
  const certificates = await Promise.all(ALL_PAIRS.map((pair) => host.readFile(`${pair}.crt`)));
  const kubeconfigs = await Promise.all(ALL_KUBECONFIGS.map((path) => host.readFile(path)));
  return [
    ...certificates.flatMap((pem) => pem ?? []),
    ...kubeconfigs.flatMap((text) => (text === undefined ? [] : [certificateOfKubeconfig(text)])),
  ];
}

/** Reads the certificates that a component starts with, as PEM. Throws if one is missing. */
async function certificatesOf(
  context: Context,
  pod: (typeof CONTROL_PLANE_PODS)[number],
): Promise<readonly string[]> {
  const certificates = PAIRS[pod].map((pair) => readServerFile(context, `${pair}.crt`));
  const access = KUBECONFIGS[pod].map(async (path) =>
    certificateOfKubeconfig(await readServerFile(context, path)),
  );
  return Promise.all([...certificates, ...access]);
}

/** Changes the pod's manifest so that the kubelet restarts it, and waits for the new container. */
async function restart(
  context: Context,
  pod: (typeof CONTROL_PLANE_PODS)[number],
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const before = await runningContainers(context, [pod], signal);
  const manifest = await readServerFile(context, `${PATHS.manifests}/${pod}.yaml`);
  const stamped = withStamp(manifest, stampOf(await certificatesOf(context, pod)));
  if (stamped === manifest) return;
  await replaceManifest(host, pod, stamped);
  await pollOn(
    host,
    async () => {
      const now = await runningContainers(context, [pod], signal);
      return now.length > 0 && now.every((id) => !before.includes(id));
    },
    { what: `another ${pod}`, timeoutMs: 120_000, everyMs: 500, signal },
  );
}
