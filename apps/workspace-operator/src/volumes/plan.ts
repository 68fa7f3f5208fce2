/** Decides which volume directories should exist, and what follows in Kubernetes from those that do. */
import {
  type DirectoriesSpec,
  type DirectoriesStatus,
  type DirectoryStatus,
  MANAGED_BY,
  MAX_DIRECTORIES,
  STORAGE_LABEL,
  STORAGE_LABEL_VALUE,
  VOLUMES_DIRECTORY,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import {
  ASSIGNED_PROVISIONER,
  type Claim,
  PROVISIONED_BY,
  PROVISIONER,
  type StorageClass,
  type Volume,
} from "./objects.ts";
import { bytesOf } from "./quantity.ts";

/** Keeps a PersistentVolume until its directory is deleted, in whichever order it and its claim are deleted. */
export const VOLUME_FINALIZER = "cluster-os.dev/volume-directory";

export interface VolumesObserved {
  readonly classes: readonly StorageClass[];
  readonly claims: readonly Claim[];
  readonly volumes: readonly Volume[];
  readonly report: DirectoriesStatus | undefined;
  /** Why no directory can be created at present. */
  readonly outage: string | undefined;
}

export type VolumeAction =
  | { readonly kind: "create-volume"; readonly volume: Volume; readonly claim: Claim }
  | { readonly kind: "grow-volume"; readonly volume: Volume; readonly size: string }
  | { readonly kind: "grow-claim"; readonly claim: Claim; readonly size: string }
  | { readonly kind: "delete-volume"; readonly volume: Volume }
  | { readonly kind: "remove-finalizer"; readonly volume: Volume };

/** Why a claim waits. */
export interface Notice {
  readonly claim: Claim;
  readonly type: "Normal" | "Warning";
  readonly reason: "Provisioning" | "ProvisioningFailed" | "WaitingForStorage" | "VolumeResizeFailed";
  readonly note: string;
}

export interface VolumesPlan extends Pick<DirectoriesSpec, "volumes" | "removeVolumes"> {
  readonly actions: VolumeAction[];
  readonly notices: Notice[];
}

export function planVolumes(observed: VolumesObserved): VolumesPlan {
  const plan: VolumesPlan = { volumes: [], removeVolumes: [], actions: [], notices: [] };
  const claims = new Map(observed.claims.map((claim) => [claim.metadata.uid, claim]));
  const directories = new Map(observed.report?.volumes?.map((one) => [one.name, one]));
  for (const volume of observed.volumes.filter(isProvisioned)) {
    const claim = claims.get(volume.spec.claimRef?.uid);
    const isReleased = claim === undefined && volume.status?.phase === "Released";
    if (isReleased && volume.spec.persistentVolumeReclaimPolicy === "Delete")
      planRemoval(plan, volume, observed.report);
    else planExisting(plan, volume, claim, directories.get(volume.metadata.name));
  }
  const existing = new Set(observed.volumes.map(({ metadata }) => metadata.name));
  const pending = observed.claims
    .filter((claim) => isPending(claim) && !existing.has(volumeNameOf(claim)))
    .sort((one, other) =>
      compareText(one.metadata.creationTimestamp ?? "", other.metadata.creationTimestamp ?? ""),
    );
  for (const claim of pending) planNew(plan, claim, observed, directories.get(volumeNameOf(claim)));
  plan.volumes.sort((one, other) => compareText(one.name, other.name));
  plan.removeVolumes.sort(compareText).splice(MAX_DIRECTORIES);
  return plan;
}

/** Whether this provisioner created the volume. Volumes that an administrator wrote are never changed or deleted. */
function isProvisioned({ metadata, spec }: Volume): boolean {
  return (
    metadata.annotations?.[PROVISIONED_BY] === PROVISIONER &&
    /^pvc-[a-z0-9-]{1,59}$/.test(metadata.name) &&
    spec.hostPath?.path === `${VOLUMES_DIRECTORY}/${metadata.name}`
  );
}

function isPending({ metadata, spec }: Claim): boolean {
  return (
    metadata.annotations?.[ASSIGNED_PROVISIONER] === PROVISIONER &&
    !spec.volumeName &&
    metadata.deletionTimestamp === undefined
  );
}

function volumeNameOf(claim: Claim): string {
  return `pvc-${claim.metadata.uid}`;
}

function planRemoval(plan: VolumesPlan, volume: Volume, report: DirectoriesStatus | undefined): void {
  const { name, deletionTimestamp } = volume.metadata;
  plan.removeVolumes.push(name);
  if (!report?.removedVolumes?.includes(name)) return;
  if (deletionTimestamp === undefined) plan.actions.push({ kind: "delete-volume", volume });
  else if (hasFinalizer(volume)) plan.actions.push({ kind: "remove-finalizer", volume });
}

function hasFinalizer({ metadata }: Volume): boolean {
  return metadata.finalizers?.includes(VOLUME_FINALIZER) === true;
}

function planExisting(
  plan: VolumesPlan,
  volume: Volume,
  claim: Claim | undefined,
  directory: DirectoryStatus | undefined,
): void {
  const { name, deletionTimestamp } = volume.metadata;
  const isUnused = claim === undefined && volume.status?.phase !== "Bound";
  if (deletionTimestamp !== undefined && isUnused && hasFinalizer(volume))
    plan.actions.push({ kind: "remove-finalizer", volume });

  const capacity = volume.spec.capacity?.storage;
  const capacityBytes = bytesOf(capacity);
  if (capacity === undefined || capacityBytes === undefined) return;
  const bound = claim?.status?.phase === "Bound" ? claim : undefined;
  const size = bound?.spec.resources?.requests?.storage ?? capacity;
  const quotaBytes = Math.max(capacityBytes, bytesOf(size) ?? 0);
  plan.volumes.push({ name, quotaBytes });
  if (bound === undefined) return;

  const fail = (note: string): void =>
    void plan.notices.push({ claim: bound, type: "Warning", reason: "VolumeResizeFailed", note });
  if (bytesOf(size) === undefined) fail(sizeProblem(size));
  else if (quotaBytes > capacityBytes) {
    if ((directory?.quotaBytes ?? 0) >= quotaBytes) plan.actions.push({ kind: "grow-volume", volume, size });
    else if (directory?.message !== undefined) fail(`Cannot raise the quota: ${directory.message}`);
  } else if (bytesOf(bound.status?.capacity?.storage) !== capacityBytes)
    plan.actions.push({ kind: "grow-claim", claim: bound, size: capacity });
}

function planNew(
  plan: VolumesPlan,
  claim: Claim,
  observed: VolumesObserved,
  directory: DirectoryStatus | undefined,
): void {
  const notify = (type: Notice["type"], reason: Notice["reason"], note: string): void =>
    void plan.notices.push({ claim, type, reason, note });
  const fail = (note: string): void => notify("Warning", "ProvisioningFailed", note);
  const { storageClassName, resources } = claim.spec;
  const storageClass = observed.classes.find(({ metadata }) => metadata.name === storageClassName);
  const size = resources?.requests?.storage ?? "";
  const quotaBytes = bytesOf(size);
  const unsupported = unsupportedPartOf(claim);
  if (storageClass?.provisioner !== PROVISIONER)
    return fail(
      `The StorageClass ${storageClassName} does not exist, or its provisioner is not ${PROVISIONER}.`,
    );
  if (unsupported !== undefined) return fail(unsupported);
  if (quotaBytes === undefined) return fail(sizeProblem(size));
  if (plan.volumes.length >= MAX_DIRECTORIES)
    return fail(
      `The shared file system has its maximum of ${MAX_DIRECTORIES} volumes. Delete one that is not needed.`,
    );

  plan.volumes.push({ name: volumeNameOf(claim), quotaBytes });
  if ((directory?.quotaBytes ?? 0) >= quotaBytes)
    plan.actions.push({ kind: "create-volume", claim, volume: volumeFor(claim, storageClass, size) });
  else if (observed.outage !== undefined) notify("Warning", "WaitingForStorage", observed.outage);
  else {
    const problem = directory?.message ?? observed.report?.message;
    if (problem !== undefined) fail(`Cannot create the volume's directory: ${problem}`);
    else notify("Normal", "Provisioning", "Waiting for the volume's directory in the shared file system.");
  }
}

function sizeProblem(size: string): string {
  return `The size ${size} is not supported. Request at most 4Pi.`;
}

function unsupportedPartOf({ spec }: Claim): string | undefined {
  if (spec.volumeMode === "Block")
    return "volumeMode Block is not supported, because volumes are directories. Create the claim with volumeMode Filesystem.";
  if (spec.dataSource ?? spec.dataSourceRef)
    return "Clones and snapshots are not supported. Create the claim without a data source, and copy the files in a pod.";
  if (spec.selector)
    return "No existing volume matches the selector. Create the claim without a selector to get a new volume.";
  return undefined;
}

function volumeFor(claim: Claim, storageClass: StorageClass, size: string): Volume {
  const name = volumeNameOf(claim);
  const { namespace, uid } = claim.metadata;
  const isMounted = { key: STORAGE_LABEL, operator: "In", values: [STORAGE_LABEL_VALUE] };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name,
      labels: MANAGED_BY,
      annotations: { [PROVISIONED_BY]: PROVISIONER },
      finalizers: [VOLUME_FINALIZER],
    },
    spec: {
      accessModes: claim.spec.accessModes ?? [],
      capacity: { storage: size },
      claimRef: {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        namespace,
        name: claim.metadata.name,
        uid,
      },
      // With type Directory the kubelet starts no pod while the file system is not mounted.
      hostPath: { path: `${VOLUMES_DIRECTORY}/${name}`, type: "Directory" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [isMounted] }] } },
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? "Delete",
      storageClassName: storageClass.metadata.name,
      volumeMode: "Filesystem",
    },
  };
}
