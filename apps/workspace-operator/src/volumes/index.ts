/** Homes and PersistentVolumes as directories of the shared file system. */
import type { WorkspaceContext } from "../context.ts";
import { addProvisioner } from "./provisioner.ts";
import { addStalePodRemover } from "./stale-pods.ts";

export function addVolumeControllers(context: WorkspaceContext): void {
  addProvisioner(context);
  addStalePodRemover(context);
}
