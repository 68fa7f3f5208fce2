import { basename } from "node:path";
import { CONTROL_PLANE_PODS, PATHS, ARCHIVE_DIRECTORY, UNITS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { systemctl } from "../host/programs.ts";
import { pointKubeletAtBalancer } from "./leave.ts";
import { readPlacement } from "./host-setup.ts";
import { stopControlPlane } from "./static-pods.ts";

/**
 * Turns this server into a worker without contacting the cluster: stops its control plane and archives its keys and etcd data
 * unchanged. Used for a server that was removed while it was offline, and after an interrupted promotion.
 */
export async function archiveControlPlane(context: Context, signal: AbortSignal): Promise<void> {
  const { meshAddress } = await readPlacement(context);
  const { host } = context;
  for (const pod of CONTROL_PLANE_PODS) await host.remove(`${PATHS.manifests}/${pod}.yaml`);
  await pointKubeletAtBalancer(context, meshAddress, signal);
  await stopControlPlane(context, signal);
  const files = ["admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf"];
  const keys = (await host.list(`${PATHS.kubernetes}/pki`))
    .map((name) => `${PATHS.kubernetes}/pki/${name}`)
    .filter((path) => path !== PATHS.caCertificate);
  const data = (await host.list(PATHS.etcdDirectory)).map((name) => `${PATHS.etcdDirectory}/${name}`);
  // Move the keys last. They show that the operation was interrupted, so the next call moves the rest.
  await moveToArchive(context, {
    etcd: data,
    kubernetes: files.map((name) => `${PATHS.kubernetes}/${name}`),
    pki: keys,
  });
  // The Node may have been deleted in the meantime, and the kubelet creates it only at startup.
  await systemctl(context, "restart", UNITS.kubelet, signal);
}

/** Moves files and directories into a new archive directory, with one subdirectory for each key of `parts`. */
export async function moveToArchive(
  { host, clock, logger }: Context,
  parts: Readonly<Record<string, readonly string[]>>,
): Promise<void> {
  const stamp = new Date(clock.wallTime()).toISOString().replace(/[-:]|\.\d+/g, "");
  // Never overwrite an earlier archive, even one from the same second.
  const taken = await host.list(ARCHIVE_DIRECTORY);
  let directory = `${ARCHIVE_DIRECTORY}/${stamp}`;
  for (let count = 2; taken.includes(basename(directory)); count += 1)
    directory = `${ARCHIVE_DIRECTORY}/${stamp}-${count}`;
  await host.makeFolder(ARCHIVE_DIRECTORY, 0o700);
  for (const [part, paths] of Object.entries(parts))
    for (const path of paths) await host.move(path, `${directory}/${part}/${basename(path)}`);
  logger.info("archived the control plane's state", { folder: directory });
}
