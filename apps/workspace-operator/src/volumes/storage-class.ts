import { MANAGED_BY } from "@cluster-os/api";
import { PROVISIONER, type StorageClass } from "./objects.ts";

const NAME = "cluster-os";
const IS_DEFAULT = "storageclass.kubernetes.io/is-default-class";
const IS_DEFAULT_BETA = "storageclass.beta.kubernetes.io/is-default-class";

/**
 * Returns the StorageClass to create, or undefined if it exists. It becomes the default only if there is none, and is
 * never changed afterwards, so an administrator's choice is preserved.
 */
export function missingStorageClass(classes: readonly StorageClass[]): StorageClass | undefined {
  if (classes.some(({ metadata }) => metadata.name === NAME)) return undefined;
  const hasDefault = classes.some(({ metadata }) =>
    [IS_DEFAULT, IS_DEFAULT_BETA].some((key) => metadata.annotations?.[key] === "true"),
  );
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: NAME, labels: MANAGED_BY, annotations: { [IS_DEFAULT]: String(!hasDefault) } },
    provisioner: PROVISIONER,
    reclaimPolicy: "Delete",
    allowVolumeExpansion: true,
    volumeBindingMode: "Immediate",
  };
}
