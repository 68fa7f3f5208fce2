import {
  SHARED_FILESYSTEM_NAME,
  SharedFilesystem,
  STORAGE_AGENT_PATH,
  STORAGE_REPORT_PATH,
  StorageNodeStatus,
  type SharedFilesystemObject,
} from "@cluster-os/api";
import { readObject } from "../api-objects.ts";
import type { Host } from "../hosts.ts";
import { ADMIN_KUBECONFIG, kubeletKubeconfig } from "../kubectl.ts";
import { readFrom } from "../read.ts";

/** Whether the package cluster-os-storage is installed. */
export async function hasStorage(host: Host): Promise<boolean> {
  return (await readFrom(host, ["ls", STORAGE_AGENT_PATH]))?.trim() === STORAGE_AGENT_PATH;
}

/** The last report of the node's storage-agent. It needs neither the Kubernetes API nor a working mount. */
export async function readReport(host: Host): Promise<StorageNodeStatus | undefined> {
  const text = await readFrom(host, ["cat", STORAGE_REPORT_PATH]);
  try {
    return StorageNodeStatus.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}

/** Returns undefined if the cluster has no shared storage. Throws if the API cannot be read. */
export async function readFilesystem(
  host: Host,
  role: string | undefined,
): Promise<SharedFilesystemObject | undefined> {
  return readObject(host, {
    resource: SharedFilesystem,
    name: SHARED_FILESYSTEM_NAME,
    kubeconfig: role === "server" ? ADMIN_KUBECONFIG : await kubeletKubeconfig(host),
  });
}
