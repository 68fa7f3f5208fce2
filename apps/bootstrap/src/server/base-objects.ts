import type { Distribution } from "@cluster-os/kubernetes";
import type { Timeouts } from "@cluster-os/std";
import { install, readManifests } from "./installation.ts";
import { openKube } from "./kube.ts";

/**
 * Installs the namespace, the CRDs, the RBAC objects of the servers' bootstrap and the package's manifests. The initialiser calls
 * it, and so does the leader after an upgrade. It uses the administrator's kubeconfig, because only that can grant new
 * permissions.
 */
export async function createBaseObjects(
  distribution: Distribution,
  manifestsPath: string,
  timeouts: Timeouts,
): Promise<void> {
  using kube = await openKube(distribution.adminKubeconfig(), timeouts);
  await install(kube, await readManifests(manifestsPath), timeouts);
}
