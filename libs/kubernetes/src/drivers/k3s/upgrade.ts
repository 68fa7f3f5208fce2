import type { KubernetesVersions, UpgradeComponent } from "../../distribution.ts";
import { K3S } from "../../k3s-settings.ts";
import type { Context } from "../context.ts";
import { installedVersion } from "../kubeadm/version.ts";
import { detectK3sRole, prepareK3s } from "./host-setup.ts";
import { restart } from "./restart.ts";

/** See {@link Distribution.versions}. All k3s components are one binary, so they have the same version. */
export async function readVersions(context: Context): Promise<KubernetesVersions> {
  const installed = await installedVersion(context, K3S.version);
  const running = (await context.host.readFile(K3S.runningVersion))?.trim();
  const { kind } = await detectK3sRole(context);
  return { installed, controlPlane: kind === "server" ? (running ?? "") : undefined, kubelet: running };
}

/** See {@link Distribution.upgrade}. A restart upgrades k3s, so a server's kubelet is upgraded with its control plane. */
export async function upgrade(
  context: Context,
  component: UpgradeComponent,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const { installed, controlPlane, kubelet } = await readVersions(context);
  const isDue = component === "kubelet" || controlPlane !== undefined;
  if (!isDue || kubelet === installed) return;
  const { kind } = await detectK3sRole(context);
  if (kind === "none") return;
  await prepareK3s(context, signal);
  await restart(context, signal);
  await host.writeFile(K3S.runningVersion, `${installed}\n`, 0o644);
}
