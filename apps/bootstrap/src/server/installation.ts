import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { baseObjects, MANAGED_BY, NAMESPACE, withOperatorReplicas } from "@cluster-os/api";
import { RESOURCES, type ConfigMap, type KubeClient, type KubeObject } from "@cluster-os/kube";
import { scalePodTimeouts } from "@cluster-os/kubernetes";
import type { Timeouts } from "@cluster-os/std";
import { readPackageVersion } from "@cluster-os/std/drivers";
import type { Installation } from "./installation-plan.ts";
import { applyObject } from "./kube.ts";

/** The package's manifests: the rendered Helm chart, with its objects in the order in which to apply them. */
export interface Manifests extends Installation {
  readonly objects: readonly KubeObject[];
}

/** Records the installed version. It is written last, so that an interrupted installation is repeated. */
const RECORD = { name: "cluster-os-installed", namespace: NAMESPACE };

export async function readManifests(path: string): Promise<Manifests> {
  try {
    const manifests = JSON.parse(await readFile(path, "utf8")) as Manifests;
    return { ...manifests, version: (await readPackageVersion(dirname(path))) ?? manifests.version };
  } catch (cause) {
    throw new Error(`cannot read the cluster's manifests from ${path}; reinstall the cluster-os package`, {
      cause,
    });
  }
}

export async function readInstalled(kube: KubeClient): Promise<Installation | undefined> {
  const { version, digest } = (await kube.find(RESOURCES.configMap, RECORD))?.data ?? {};
  return version === undefined || digest === undefined ? undefined : { version, digest };
}

/** Applies all manifests, then records their version. Safe to interrupt and repeat. The pods get the timeout scale. */
export async function install(kube: KubeClient, manifests: Manifests, timeouts: Timeouts): Promise<void> {
  const { version, digest } = manifests;
  // The chart allows five replicas at most.
  const nodes = await kube.list(RESOURCES.node, { limit: 5 });
  const objects = withOperatorReplicas(manifests.objects, nodes.items.length);
  for (const object of [...baseObjects(), ...scalePodTimeouts(objects, timeouts.scale)])
    await applyObject(kube, object);
  const record: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...RECORD, labels: MANAGED_BY },
    data: { version, digest },
  };
  await applyObject(kube, record);
}
