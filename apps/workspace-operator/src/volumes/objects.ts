/** The parts of Kubernetes' storage objects that the provisioner reads or writes. */
import type { KubeObject, Resource } from "@cluster-os/kube";

export const PROVISIONER = "cluster-os.dev/shared";
export const PROVISIONED_BY = "pv.kubernetes.io/provisioned-by";
/** Kubernetes sets this on a claim once it has found no existing volume for it. */
export const ASSIGNED_PROVISIONER = "volume.kubernetes.io/storage-provisioner";

export interface StorageClass extends KubeObject {
  readonly provisioner: string;
  readonly reclaimPolicy?: string;
  readonly allowVolumeExpansion?: boolean;
  readonly volumeBindingMode?: string;
}

export interface Claim extends KubeObject {
  readonly spec: {
    readonly accessModes?: readonly string[];
    readonly storageClassName?: string;
    readonly volumeName?: string;
    readonly volumeMode?: string;
    readonly selector?: object;
    readonly dataSource?: object;
    readonly dataSourceRef?: object;
    readonly resources?: { readonly requests?: { readonly storage?: string } };
  };
  readonly status?: { readonly phase?: string; readonly capacity?: { readonly storage?: string } };
}

export interface Volume extends KubeObject {
  readonly spec: {
    readonly accessModes?: readonly string[];
    readonly capacity?: { readonly storage?: string };
    readonly claimRef?: {
      readonly apiVersion?: string;
      readonly kind?: string;
      readonly namespace?: string | undefined;
      readonly name?: string;
      readonly uid?: string | undefined;
    };
    readonly hostPath?: { readonly path: string; readonly type?: string };
    readonly nodeAffinity?: object;
    readonly persistentVolumeReclaimPolicy?: string;
    readonly storageClassName?: string;
    readonly volumeMode?: string;
  };
  readonly status?: { readonly phase?: string };
}

interface ContainerStatus {
  readonly state?: { readonly running?: { readonly startedAt?: string } };
}

export interface Pod extends KubeObject {
  readonly spec: {
    readonly nodeSelector?: Readonly<Record<string, string>>;
    readonly volumes?: readonly {
      readonly name: string;
      readonly hostPath?: { readonly path: string };
      readonly persistentVolumeClaim?: { readonly claimName: string };
      readonly ephemeral?: object;
    }[];
  };
  readonly status?: {
    readonly phase?: string;
    readonly reason?: string;
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

const CORE = { group: "", version: "v1" } as const;

export const STORAGE_CLASSES: Resource<StorageClass> = {
  group: "storage.k8s.io",
  version: "v1",
  kind: "StorageClass",
  plural: "storageclasses",
  namespaced: false,
};
export const CLAIMS: Resource<Claim> = {
  ...CORE,
  kind: "PersistentVolumeClaim",
  plural: "persistentvolumeclaims",
  namespaced: true,
};
export const VOLUMES: Resource<Volume> = {
  ...CORE,
  kind: "PersistentVolume",
  plural: "persistentvolumes",
  namespaced: false,
};
export const PODS: Resource<Pod> = { ...CORE, kind: "Pod", plural: "pods", namespaced: true };
