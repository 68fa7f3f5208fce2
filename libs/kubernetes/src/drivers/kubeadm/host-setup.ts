import { KubernetesError } from "../../errors.ts";
import type { BasePlacement } from "../../distribution.ts";
import { firewallRules } from "../../plan/firewall.ts";
import { StoredPlacement } from "../../placement.ts";
import { renderCniConfig } from "../../render/cni.ts";
import { renderContainerdConfig } from "../../render/containerd.ts";
import { withApiName } from "../../render/hosts.ts";
import { renderKubeletEnvironment } from "../../render/kubelet.ts";
import { API_SERVER_PATCH, renderPatches, shouldRequestMemory } from "../../render/patches.ts";
import { PATHS, UNITS } from "../../settings.ts";
import { attempt, type Context } from "../context.ts";
import { execute, systemctl } from "../host/programs.ts";
import { setNodePorts } from "../repair/packet-rules.ts";
import { installedVersion, kubeletVersion, linkKubelet, recordKubeletVersion } from "./version.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** An import reads and writes several hundred megabytes, which is slow on a USB drive. */
export const IMPORT_TIMEOUT_MS = 300_000;

type RuntimeContext = Pick<Context, "host">;

/** Starts the container runtime and imports the images. Neither needs a cluster. */
export async function prepareRuntime(context: RuntimeContext, signal: AbortSignal): Promise<void> {
  const facts = await context.host.inspect();
  const isChanged = await context.host.writeFile(
    PATHS.containerdConfig,
    renderContainerdConfig(facts, timeoutsOf(context.host)),
    0o644,
  );
  await systemctl(context, isChanged ? "restart" : "start", UNITS.containerd, signal);
  await systemctl(context, "start", UNITS.images, signal, IMPORT_TIMEOUT_MS);
}

/** Sets up everything that kubeadm and the kubelet need on the host. Idempotent. */
export async function configureKubeadmHost(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const requestsMemory = shouldRequestMemory(
    await host.readFile(`${PATHS.patches}/${API_SERVER_PATCH}`),
    await host.readFile(PATHS.jobReservation),
  );
  const patches = renderPatches(placement, await host.inspect(), timeoutsOf(host), requestsMemory);
  for (const [name, patch] of Object.entries(patches)) {
    await host.writeFile(`${PATHS.patches}/${name}`, patch, 0o644);
  }
  await host.writeFile(PATHS.kubeletEnvironment, renderKubeletEnvironment(placement.nodeName), 0o644);
  if ((await kubeletVersion(context)) === undefined) {
    await linkKubelet(context);
    await recordKubeletVersion(context, await installedVersion(context));
  }
  // The kubelet watches this directory only if it exists at startup, and a later promotion writes manifests into it.
  await host.makeFolder(PATHS.manifests, 0o755);
  await configureHost(context, placement, signal);
}

/** Stores the placement and configures the host for it: /etc/hosts, CNI and packet forwarding. Idempotent. */
export async function configureHost(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  // Parsing strips the credentials that a request carries in addition to its placement.
  const stored = JSON.stringify(StoredPlacement.parse(placement), undefined, 2);
  await host.writeFile(PATHS.placement, `${stored}\n`, 0o644);
  await host.writeFile(PATHS.hosts, withApiName((await host.readFile(PATHS.hosts)) ?? ""), 0o644);
  // Do this before the kubelet starts: it uses any CNI configuration it finds, and a late one delays every pod by a back-off.
  for (const name of await host.list(PATHS.cniDirectory)) {
    if (`${PATHS.cniDirectory}/${name}` !== PATHS.cniConfig)
      await host.remove(`${PATHS.cniDirectory}/${name}`);
  }
  await host.writeFile(PATHS.cniConfig, renderCniConfig(placement), 0o644);
  await openForwarding(context, placement, signal);
}

async function openForwarding(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  if (!(await host.setKernelParameter("net.ipv4.ip_forward", "1"))) {
    throw new KubernetesError("this kernel has no net.ipv4.ip_forward, so pods cannot reach other nodes");
  }
  // Needed for Service traffic between pods on one node. Some kernels have it built in or lack it, so ignore a failure.
  await attempt(context, "modprobe", ["br_netfilter"], signal);
  await host.setKernelParameter("net.bridge.bridge-nf-call-iptables", "1");
  for (const { table, chain, match } of firewallRules(placement, context.meshInterface)) {
    const exists = await attempt(context, "iptables", ["-w", "-t", table, "-C", chain, ...match], signal);
    if (!exists) await execute(context, "iptables", ["-w", "-t", table, "-A", chain, ...match], signal);
  }
}

export async function closeForwarding(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<void> {
  for (const { table, chain, match } of firewallRules(placement, context.meshInterface)) {
    await attempt(context, "iptables", ["-w", "-t", table, "-D", chain, ...match], signal);
  }
  await setNodePorts(context, [], signal);
}

/** Reads this node's stored placement. Throws if there is none. */
export async function readPlacement(context: Context): Promise<BasePlacement> {
  const content = await context.host.readFile(PATHS.placement);
  if (content === undefined) {
    throw new KubernetesError(`Kubernetes was not set up on this node (${PATHS.placement} does not exist)`);
  }
  return StoredPlacement.parse(JSON.parse(content));
}
