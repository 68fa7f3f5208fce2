import { z } from "zod";
import type { KubernetesVersions, UpgradeComponent } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { compareVersions, imageTag } from "../../plan/versions.ts";
import { renderUpgradeConfiguration } from "../../render/upgrade.ts";
import { PATHS, UNITS } from "../../settings.ts";
import { kubeadm, type Context } from "../context.ts";
import { flush } from "../host/flush.ts";
import { systemctl } from "../host/programs.ts";
import { clusterVersion, migrateConfiguration } from "./cluster-objects.ts";
import { IMPORT_TIMEOUT_MS, readPlacement, configureKubeadmHost } from "./host-setup.ts";
import { waitForLocalApiServer } from "./wait-for-local-api-server.ts";
import { waitForStaticPods } from "./wait-for-static-pods.ts";
import { waitForLocalEtcd } from "../etcd/wait-for-local-etcd.ts";
import { withSecretFile } from "../host/secret-files.ts";
import { installedVersion, kubeletVersion, linkKubelet, recordKubeletVersion } from "./version.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/**
 * Exists while this server's control plane is being upgraded, and records the old version and the kubeadm subcommand. It is in
 * the PKI directory, so that it is wiped when the node stops being a server.
 */
const UPGRADE_JOURNAL = `${PATHS.kubernetes}/pki/upgrade.json`;
const UpgradeJournal = z.object({ from: z.string(), verb: z.enum(["apply", "node"]) });
type UpgradeJournal = z.infer<typeof UpgradeJournal>;

/** kubeadm waits up to five minutes for each of four pods. */
const KUBEADM_TIMEOUT_MS = 1_300_000;

/** kubeadm's backups of the etcd data and the old manifests. */
const BACKUPS = `${PATHS.kubernetes}/tmp`;

/** See {@link Distribution.versions}. */
export async function readVersions(context: Context): Promise<KubernetesVersions> {
  const journal = await readJournal(context);
  return {
    installed: await installedVersion(context),
    controlPlane: journal?.from ?? (await manifestVersion(context)),
    kubelet: await kubeletVersion(context),
  };
}

/** See {@link Distribution.upgrade}. */
export async function upgrade(
  context: Context,
  component: UpgradeComponent,
  signal: AbortSignal,
): Promise<void> {
  const { installed, controlPlane, kubelet } = await readVersions(context);
  for (const running of [controlPlane, kubelet])
    if (running !== undefined && compareVersions(running, installed) > 0)
      throw new KubernetesError(
        `this node runs ${running} and the package contains ${installed}: Kubernetes cannot be downgraded`,
      );
  if (component === "kubelet") {
    if (kubelet !== installed) await upgradeKubelet(context, installed, signal);
  } else if (controlPlane !== undefined && controlPlane !== installed) {
    await upgradeControlPlane(context, { from: controlPlane, to: installed }, signal);
  }
}

/** Upgrades this server's control plane. The first server also updates the cluster-wide configuration. */
async function upgradeControlPlane(
  context: Context,
  { from, to }: { readonly from: string; readonly to: string },
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const placement = await readPlacement(context);
  await loadImages(context, signal);
  await configureKubeadmHost(context, placement, signal);
  const { verb } = (await readJournal(context)) ?? (await startJournal(context, from, to, signal));
  if (verb === "apply") await migrateConfiguration(context, to, signal);
  await runKubeadm(context, { component: "control-plane", verb, version: to }, signal);
  await waitForLocalEtcd(context, placement.nodeName, signal);
  await waitForLocalApiServer(context, placement, signal);
  await host.remove(BACKUPS);
  await host.remove(UPGRADE_JOURNAL);
}

/**
 * Chooses the kubeadm subcommand and records it. Otherwise the first server, resuming after a power cut, could see the new
 * cluster version and mistake itself for a later server.
 */
async function startJournal(
  context: Context,
  from: string,
  to: string,
  signal: AbortSignal,
): Promise<UpgradeJournal> {
  const verb = (await clusterVersion(context, signal)) === to ? "node" : "apply";
  await context.host.writeFile(
    UPGRADE_JOURNAL,
    JSON.stringify({ from, verb } satisfies UpgradeJournal),
    0o600,
  );
  return { from, verb };
}

/** The version is recorded last, so that an interrupted step is repeated, including its wait. */
async function upgradeKubelet(context: Context, version: string, signal: AbortSignal): Promise<void> {
  const placement = await readPlacement(context);
  await loadImages(context, signal);
  await configureKubeadmHost(context, placement, signal);
  await runKubeadm(context, { component: "kubelet", verb: "node", version }, signal);
  await linkKubelet(context);
  await systemctl(context, "restart", UNITS.kubelet, signal);
  if ((await manifestVersion(context)) !== undefined) await waitForStaticPods(context, placement, signal);
  await recordKubeletVersion(context, version);
}

/** See {@link Distribution.loadImages}. The unit imports new images only when it starts. */
export async function loadImages(context: Context, signal: AbortSignal): Promise<void> {
  await systemctl(context, "restart", UNITS.images, signal, IMPORT_TIMEOUT_MS);
}

async function runKubeadm(
  context: Context,
  {
    component,
    verb,
    version,
  }: { readonly component: UpgradeComponent; readonly version: string } & Pick<UpgradeJournal, "verb">,
  signal: AbortSignal,
): Promise<void> {
  const configuration = renderUpgradeConfiguration(version, component, timeoutsOf(context.host));
  await withSecretFile(context, "upgrade.yaml", configuration, (path) =>
    kubeadm(context, `upgrade-${component}`, ["upgrade", verb, "--config", path], signal, KUBEADM_TIMEOUT_MS),
  );
  await flush(context, signal);
}

async function readJournal({ host }: Context): Promise<UpgradeJournal | undefined> {
  const text = await host.readFile(UPGRADE_JOURNAL);
  return text === undefined ? undefined : UpgradeJournal.parse(JSON.parse(text));
}

/** Returns the API server's version from its manifest, or undefined on a worker. */
export async function manifestVersion({ host }: Context): Promise<string | undefined> {
  const manifest = await host.readFile(`${PATHS.manifests}/kube-apiserver.yaml`);
  return manifest === undefined ? undefined : imageTag(manifest);
}
