import { dirname } from "node:path";
import { describeError } from "@cluster-os/std";
import type { ServerAddress } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { mountsBelow } from "../../plan/mounts.ts";
import { CRI_SOCKET, PATHS, RUN_DIRECTORY, UNITS } from "../../settings.ts";
import { attempt, kubeadm, type Context } from "../context.ts";
import { systemctl } from "../host/programs.ts";
import { KUBEADM_ETCD } from "../etcd/etcd.ts";
import { withdrawMember } from "../etcd/withdraw-member.ts";
import { closeForwarding, readPlacement } from "./host-setup.ts";

/** The directories that hold Kubernetes state. A reset empties them but does not remove them, because some are mount points. */
export const STATE_DIRECTORIES = [
  PATHS.kubeletDirectory,
  PATHS.kubeletAdditions,
  PATHS.kubernetes,
  PATHS.etcdDirectory,
  PATHS.cniDirectory,
  "/var/lib/cni",
  "/run/cni-ipam",
  // The kubelet derives restart counts from the log files.
  "/var/log/pods",
  "/var/log/containers",
] as const;

/** See {@link withdrawMember}. */
export async function withdraw(
  context: Context,
  servers: readonly ServerAddress[],
  signal: AbortSignal,
): Promise<void> {
  const manifest = await context.host.readFile(`${PATHS.manifests}/etcd.yaml`);
  // The first server's etcd starts as a new cluster. Only a joined server's manifest has this flag.
  if (!manifest?.includes("--initial-cluster-state=existing")) return;
  const start = (): Promise<void> => systemctl(context, "start", UNITS.kubelet, signal);
  const urlAt = (address: string): string => `https://${address}:2379`;
  await withdrawMember(context, { etcd: KUBEADM_ETCD, urlAt, start }, servers, signal);
}

/** Wipes the state that init or join created. Keeps the images, the balancer and its server list. */
export async function reset(context: Context, signal: AbortSignal): Promise<void> {
  await systemctl(context, "stop", UNITS.kubelet, signal, 40_000);
  await stopPods(context, signal);
  await unmountBelow(context, PATHS.kubeletDirectory, signal);
  for (const directory of STATE_DIRECTORIES) await context.host.empty(directory);
  await context.host.remove(RUN_DIRECTORY);
  // The next cluster may run another version, so its kubelet must come from the package that is installed then.
  await context.host.remove(dirname(PATHS.kubelet));
  // The next cluster may assign this node another pod network, which the old bridge would reject.
  await attempt(context, "ip", ["link", "delete", "cni0"], signal);
  await removePlacement(context, signal);
}

/** Removes the stored placement and the packet rules for the node's pods. */
export async function removePlacement(context: Context, signal: AbortSignal): Promise<void> {
  if ((await context.host.readFile(PATHS.placement)) === undefined) return;
  await closeForwarding(context, await readPlacement(context), signal);
  await context.host.remove(PATHS.placement);
}

/**
 * Runs `kubeadm reset` to remove the pods from the container runtime. It must not contact the cluster, which may be gone, so its
 * etcd phase is skipped and the administrator's kubeconfig is deleted first. A failure is only logged, because the caller wipes
 * whatever remains.
 */
async function stopPods(context: Context, signal: AbortSignal): Promise<void> {
  const args = ["reset", "--force", "--cri-socket", CRI_SOCKET, "--skip-phases=preflight,remove-etcd-member"];
  await context.host.remove(PATHS.adminKubeconfig);
  try {
    await kubeadm(context, "reset", args, signal, 50_000);
  } catch (error) {
    signal.throwIfAborted();
    context.logger.warn("kubeadm reset failed; continuing the cleanup", { reason: describeError(error) });
  }
}

/** Unmounts everything below a directory. Throws if a mount remains, because emptying the directory would delete volume data. */
export async function unmountBelow(context: Context, directory: string, signal: AbortSignal): Promise<void> {
  const mounted = async (): Promise<readonly string[]> =>
    mountsBelow((await context.host.readFile("/proc/self/mountinfo")) ?? "", directory);
  for (const path of await mounted()) {
    const isGone = await attempt(context, "umount", [path], signal, 5000);
    if (!isGone) await attempt(context, "umount", ["--lazy", path], signal, 5000);
  }
  const [left] = await mounted();
  if (left !== undefined) {
    throw new KubernetesError(
      `${left} is still mounted, and the reset would delete its contents. Unmount it to let the reset continue`,
    );
  }
}
