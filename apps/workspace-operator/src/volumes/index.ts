/** Homes and PersistentVolumes as directories of the shared file system. */
import type { WorkspaceContext } from "../context.ts";
import { CLAIMS, VOLUMES } from "./objects.ts";
import { addProvisioner } from "./provisioner.ts";
import { addStalePodRemover } from "./stale-pods.ts";

export function addVolumeControllers(context: WorkspaceContext): void {
  const claims = context.watch(CLAIMS);
  const volumes = context.watch(VOLUMES);
  addProvisioner(context, claims, volumes);
  addStalePodRemover(context, claims, volumes);
}
