/** Read-only volumes. A claim is bound to one version, and keeps it for as long as the claim exists. */
import {
  ENVIRONMENT_CLAIM_ANNOTATION,
  ENVIRONMENT_STORAGE_CLASS,
  ENVIRONMENTS_LABEL,
  ENVIRONMENTS_LABEL_VALUE,
  environmentVolumePath,
  MANAGED_BY,
} from "@cluster-os/api";
import {
  ASSIGNED_PROVISIONER,
  PROVISIONED_BY,
  type Claim,
  type StorageClass,
  type Volume,
} from "../volumes/objects.ts";
import type { Notice, VolumeAction } from "../volumes/plan.ts";
import type { Binding } from "./observed.ts";
import { isOffered, type EnvironmentRecord } from "./records.ts";

const PROVISIONER = "cluster-os.dev/environment";

export const STORAGE_CLASS: StorageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: ENVIRONMENT_STORAGE_CLASS, labels: MANAGED_BY },
  provisioner: PROVISIONER,
  reclaimPolicy: "Delete",
  volumeBindingMode: "Immediate",
};

const isOwn = ({ metadata }: Volume): boolean => metadata.annotations?.[PROVISIONED_BY] === PROVISIONER;
const volumeNameOf = ({ metadata }: Claim): string => `pvc-${metadata.uid}`;

/** Kubernetes releases a volume only after its claim is gone, and keeps a claim while a pod uses it. */
export function bindingsOf(volumes: readonly Volume[]): Binding[] {
  return volumes.filter(isOwn).map(({ metadata, spec: { claimRef } }) => {
    const [environment = "", id = ""] = (metadata.annotations?.[ENVIRONMENT_CLAIM_ANNOTATION] ?? "").split(
      "/",
    );
    return { claim: `${claimRef?.namespace}/${claimRef?.name}`, environment, id };
  });
}

/** `records` has the environments that are not being deleted. */
export function planClaims(
  claims: readonly Claim[],
  volumes: readonly Volume[],
  records: readonly EnvironmentRecord[],
): { readonly actions: readonly VolumeAction[]; readonly notices: readonly Notice[] } {
  const actions = volumes
    .filter(
      (one) => isOwn(one) && one.status?.phase === "Released" && one.metadata.deletionTimestamp === undefined,
    )
    .map((volume): VolumeAction => ({ kind: "delete-volume", volume }));
  const notices: Notice[] = [];
  const existing = new Set(volumes.map(({ metadata }) => metadata.name));
  for (const claim of claims.filter((one) => isPending(one) && !existing.has(volumeNameOf(one)))) {
    const volume = unsupportedPartOf(claim) ?? provide(claim, records);
    if (typeof volume === "string")
      notices.push({ claim, type: "Warning", reason: "ProvisioningFailed", note: volume });
    else actions.push({ kind: "create-volume", claim, volume });
  }
  return { actions, notices };
}

function isPending({ metadata, spec }: Claim): boolean {
  return (
    metadata.annotations?.[ASSIGNED_PROVISIONER] === PROVISIONER &&
    !spec.volumeName &&
    metadata.deletionTimestamp === undefined
  );
}

function unsupportedPartOf({ spec }: Claim): string | undefined {
  if (spec.accessModes?.join() !== "ReadOnlyMany")
    return "An environment is read-only. Create the claim with accessModes: [ReadOnlyMany].";
  if (spec.volumeMode === "Block" || (spec.selector ?? spec.dataSource ?? spec.dataSourceRef))
    return "An environment is an existing directory. Create the claim without volumeMode Block, a selector or a data source.";
  return undefined;
}

/** Returns the claim's volume, or why there is none. */
function provide(claim: Claim, records: readonly EnvironmentRecord[]): Volume | string {
  const wanted = claim.metadata.annotations?.[ENVIRONMENT_CLAIM_ANNOTATION] ?? claim.metadata.name;
  const [name = "", pinned] = wanted.slice(0, 128).split("/");
  const record = records.find((one) => one.name === name);
  if (!record)
    return `There is no SoftwareEnvironment ${JSON.stringify(name)}, or it is being deleted. Create it, or name another one in the claim's annotation ${ENVIRONMENT_CLAIM_ANNOTATION}.`;
  const version = record.versions.find((one) => one.id === (pinned ?? record.default) && isOffered(one));
  if (version) return volumeFor(claim, name, version.id);
  const problem =
    pinned === undefined ? "is not ready yet" : `does not offer version ${JSON.stringify(pinned)}`;
  return `The environment ${name} ${problem}. See \`kubectl describe softwareenvironment ${name}\`.`;
}

function volumeFor(claim: Claim, environment: string, id: string): Volume {
  const { namespace, name, uid } = claim.metadata;
  const isMounted = { key: ENVIRONMENTS_LABEL, operator: "In", values: [ENVIRONMENTS_LABEL_VALUE] };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: volumeNameOf(claim),
      labels: MANAGED_BY,
      annotations: { [PROVISIONED_BY]: PROVISIONER, [ENVIRONMENT_CLAIM_ANNOTATION]: `${environment}/${id}` },
    },
    spec: {
      accessModes: ["ReadOnlyMany"],
      capacity: { storage: claim.spec.resources?.requests?.storage ?? "1" },
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      // Kubernetes does not enforce the access mode. The file systems at this path are themselves read-only.
      hostPath: { path: environmentVolumePath(id), type: "Directory" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [isMounted] }] } },
      persistentVolumeReclaimPolicy: "Delete",
      storageClassName: claim.spec.storageClassName ?? ENVIRONMENT_STORAGE_CLASS,
      volumeMode: "Filesystem",
    },
  };
}
