/** Read-only volumes. A claim is bound to one version, and keeps it for as long as the claim exists. */
import {
  DEFAULT_ARCHITECTURE,
  ENVIRONMENT_CLAIM_ANNOTATION,
  ENVIRONMENT_STORAGE_CLASS,
  ENVIRONMENTS_LABEL,
  ENVIRONMENTS_LABEL_VALUE,
  environmentVolumePath,
  MANAGED_BY,
  type Architecture,
} from "@cluster-os/api";
import {
  ASSIGNED_PROVISIONER,
  PROVISIONED_BY,
  type Claim,
  type StorageClass,
  type Volume,
} from "../volumes/objects.ts";
import type { Notice, VolumeAction } from "../volumes/plan.ts";
import { hasNodes, type ArchitecturePlan } from "./architectures.ts";
import { liveEnvironment, type Binding } from "./observed.ts";
import { isBuilding, isOffered, type EnvironmentRecord } from "./records.ts";

const PROVISIONER = "cluster-os.dev/environment";
const ARCHITECTURE_LABEL = "kubernetes.io/arch";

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

export function planClaims(
  claims: readonly Claim[],
  volumes: readonly Volume[],
  plans: readonly ArchitecturePlan[],
): { readonly actions: readonly VolumeAction[]; readonly notices: readonly Notice[] } {
  const actions = volumes
    .filter(
      (one) => isOwn(one) && one.status?.phase === "Released" && one.metadata.deletionTimestamp === undefined,
    )
    .map((volume): VolumeAction => ({ kind: "delete-volume", volume }));
  const notices: Notice[] = [];
  const existing = new Set(volumes.map(({ metadata }) => metadata.name));
  for (const claim of claims.filter((one) => isPending(one) && !existing.has(volumeNameOf(one)))) {
    const volume = unsupportedPartOf(claim) ?? provide(claim, plans);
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
function provide(claim: Claim, plans: readonly ArchitecturePlan[]): Volume | string {
  const wanted = claim.metadata.annotations?.[ENVIRONMENT_CLAIM_ANNOTATION] ?? claim.metadata.name;
  const [name = "", pinned] = wanted.slice(0, 128).split("/");
  const records = plans
    .filter(hasNodes)
    .flatMap(({ records: { environments }, observed }) =>
      environments
        .filter((one) => one.name === name && liveEnvironment(observed, name))
        .map((record) => ({ ...record, architecture: observed.architecture })),
    );
  if (records.length === 0)
    return `There is no SoftwareEnvironment ${JSON.stringify(name)}, or it is being deleted. Create it, or name another one in the claim's annotation ${ENVIRONMENT_CLAIM_ANNOTATION}.`;
  const id = pinned ?? records.find(isExpected)?.default;
  const architectures = records
    .filter(({ versions }) => versions.some((one) => one.id === id && isOffered(one)))
    .map(({ architecture }) => architecture);
  const isOnlyX86 = plans.every(({ observed }) => observed.architecture === DEFAULT_ARCHITECTURE);
  if (id !== undefined && architectures.length > 0)
    return volumeFor(claim, name, id, isOnlyX86 ? undefined : architectures);
  const problem =
    pinned === undefined ? "is not ready yet" : `does not offer version ${JSON.stringify(pinned)}`;
  return `The environment ${name} ${problem}. See \`kubectl describe softwareenvironment ${name}\`.`;
}

/** Whether the architecture has a version or is building one. A claim waits for the first such architecture. */
function isExpected({ versions, attempt }: EnvironmentRecord): boolean {
  return versions.length > 0 || isBuilding(attempt);
}

function volumeFor(
  claim: Claim,
  environment: string,
  id: string,
  architectures: Architecture[] | undefined,
): Volume {
  const { namespace, name, uid } = claim.metadata;
  const isMounted = { key: ENVIRONMENTS_LABEL, operator: "In", values: [ENVIRONMENTS_LABEL_VALUE] };
  const hasImage = architectures ? [{ key: ARCHITECTURE_LABEL, operator: "In", values: architectures }] : [];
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
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [isMounted, ...hasImage] }] } },
      persistentVolumeReclaimPolicy: "Delete",
      storageClassName: claim.spec.storageClassName ?? ENVIRONMENT_STORAGE_CLASS,
      volumeMode: "Filesystem",
    },
  };
}
