/** Decides what each object of a backup becomes in this cluster, and in which order. */
import { isDeepStrictEqual } from "node:util";
import {
  MOUNTS_SECRET,
  NAMESPACE,
  USER_SOURCE_LABEL,
  USER_SOURCES,
  USER_UID_ANNOTATION,
  type ClusterConfigurationSpec,
  type ClusterGroupSpec,
  type ClusterUserSpec,
  type ClusterUserStatus,
  type SlurmClusterSpec,
} from "@cluster-os/api";
import type { AnyObject } from "@cluster-os/kube";
import { kindOf, partOf, titleOf, type Fields } from "../state/format.ts";
import { belongsInBackup, isInSystemScope, LEDGER, PASSWORDS } from "../state/select.ts";
import { portable, without } from "./portable.ts";
import { changedUid, type UidChange } from "./uids.ts";

export interface Adjustments {
  readonly uids: readonly UidChange[];
  /** The login names of this cluster's administrators, who must not lose their access. */
  readonly administrators: readonly string[];
  readonly nextJobId?: number | undefined;
}

/** keep: the cluster's object differs from the backup's, and stays. */
export type ObjectAction = "create" | "replace" | "same" | "keep";

/**
 * "*" stands for all other kinds. Workloads follow what they use, so that no application finds its data missing and initializes
 * itself again. Whatever can reject an object comes last.
 */
const ORDER: readonly string[] = [
  ...[
    "CustomResourceDefinition",
    "Namespace",
    "StorageClass",
    "PriorityClass",
    "ServiceAccount",
    "Secret",
    "ConfigMap",
  ],
  ...["ClusterConfiguration", "SharedFilesystem", "SlurmCluster"],
  ...["ClusterGroup", "ClusterUser", "SoftwareEnvironment"],
  ...["PersistentVolume", "PersistentVolumeClaim", "LimitRange", "*"],
  ...[
    "Pod",
    "ReplicationController",
    "ReplicaSet",
    "StatefulSet",
    "DaemonSet",
    "Deployment",
    "Job",
    "CronJob",
  ],
  ...["ResourceQuota", "APIService", "MutatingAdmissionPolicyBinding", "ValidatingAdmissionPolicyBinding"],
  ...["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"],
];

/** Replacing one of these would stop work or release a volume. */
const NEVER_REPLACED: readonly string[] = ["Job", "PersistentVolumeClaim", "Pod"];

/** SLURM's default MaxJobId, less room for its default MaxJobCount. */
const LAST_FIRST_JOB_ID = 67_000_000;

export function objectsToRestore(items: readonly AnyObject[]): readonly AnyObject[] {
  const rankOf = (object: AnyObject): number =>
    ORDER.indexOf(ORDER.includes(kindOf(object)) ? kindOf(object) : "*");
  return items
    .filter((item) => belongsInBackup(item) && titleOf(item) !== LEDGER)
    .toSorted((one, other) => rankOf(one) - rankOf(other));
}

/** Whether the object is a resource or a Secret of Cluster-OS. */
export function isOwn({ apiVersion, metadata }: AnyObject): boolean {
  return apiVersion.startsWith("cluster-os.dev/") || metadata.namespace === NAMESPACE;
}

export function actionFor(desired: AnyObject, live: AnyObject | undefined): ObjectAction {
  if (!live) return "create";
  if (isDeepStrictEqual(without(desired, ["metadata"]), without(portable(live), ["metadata"]))) return "same";
  const isProtected =
    NEVER_REPLACED.includes(kindOf(desired)) || (isInSystemScope(desired) && !isOwn(desired));
  return isProtected ? "keep" : "replace";
}

export function desiredObject(
  saved: AnyObject,
  live: AnyObject | undefined,
  adjustments: Adjustments,
): AnyObject {
  const object = portable(saved);
  if (titleOf(saved) === PASSWORDS)
    return {
      ...object,
      data: merged(partOf(saved, "data"), partOf(live, "data"), adjustments.administrators, "fill"),
    };
  if (titleOf(saved) === `Secret ${NAMESPACE}/${MOUNTS_SECRET.name}`)
    return { ...object, data: merged(partOf(saved, "data"), partOf(live, "data"), []) };
  switch (kindOf(saved)) {
    case "Namespace":
      return withOwnerUid(object, adjustments.uids);
    case "ClusterUser":
      return { ...object, spec: userSpec(saved, live, adjustments.uids) };
    case "ClusterGroup":
      return { ...object, spec: groupSpec(saved, live, adjustments.uids) };
    case "ClusterConfiguration":
      return { ...object, spec: configurationSpec(partOf(saved, "spec"), partOf(live, "spec")) };
    case "SlurmCluster":
      return { ...object, spec: slurmSpec(partOf(saved, "spec"), partOf(live, "spec"), adjustments) };
    case "SharedFilesystem": {
      const local = ["disabled", "maxSizePerNode", "nodeSelector", "sharePercent"];
      return { ...object, spec: merged(partOf(saved, "spec"), partOf(live, "spec"), local) };
    }
    default:
      return object;
  }
}

/** The backup's fields over the cluster's, except for `local` ones. "fill" takes even those if the cluster lacks them. */
function merged(saved: Fields, live: Fields, local: readonly string[], mode?: "fill"): Fields {
  return { ...(mode && saved), ...live, ...without(saved, local) };
}

/** Joins two lists of texts or of named entries into a field. Later entries win, and an empty result gives no field. */
function joined(
  field: string,
  ...lists: readonly (readonly (string | { readonly name: string })[] | undefined)[]
): Fields {
  const entries = lists.flatMap((list) => list ?? []);
  const unique = new Map(entries.map((entry) => [typeof entry === "string" ? entry : entry.name, entry]));
  return unique.size === 0 ? {} : { [field]: [...unique.values()] };
}

function withOwnerUid(namespace: AnyObject, uids: readonly UidChange[]): AnyObject {
  const { metadata } = namespace;
  const uid = metadata.annotations?.[USER_UID_ANNOTATION];
  if (uid === undefined) return namespace;
  const annotations = {
    ...metadata.annotations,
    [USER_UID_ANNOTATION]: String(changedUid(Number(uid), uids)),
  };
  return { ...namespace, metadata: { ...metadata, annotations } };
}

function userSpec(saved: AnyObject, live: AnyObject | undefined, uids: readonly UidChange[]): Fields {
  const [old, present] = [partOf<ClusterUserSpec>(saved, "spec"), partOf<ClusterUserSpec>(live, "spec")];
  if (present.admin === true)
    return {
      ...merged(old, present, ["uid", "admin", "disabled"]),
      ...joined("sshKeys", present.sshKeys, old.sshKeys),
    };
  if (live) return merged(old, present, ["uid"]);
  const { uid } = partOf<ClusterUserStatus>(saved, "status");
  const followsSlurm = saved.metadata.labels?.[USER_SOURCE_LABEL] === USER_SOURCES.slurmCluster;
  return uid === undefined || followsSlurm ? old : { ...old, uid: changedUid(uid, uids) };
}

function groupSpec(saved: AnyObject, live: AnyObject | undefined, uids: readonly UidChange[]): Fields {
  const old = partOf<ClusterGroupSpec>(saved, "spec");
  const restored = old.gid === undefined ? undefined : changedUid(old.gid, uids);
  const gid = live ? partOf<ClusterGroupSpec>(live, "spec").gid : restored;
  return { ...without(old, ["gid"]), ...(gid !== undefined && { gid }) };
}

function configurationSpec(
  saved: Partial<ClusterConfigurationSpec>,
  live: Partial<ClusterConfigurationSpec>,
): Fields {
  return {
    ...merged(saved, live, ["apiAccess", "backup", "servers"]),
    ...joined("openPorts", live.openPorts, saved.openPorts),
    ...joined("hosts", live.hosts, saved.hosts),
    ...joined("mounts", live.mounts, saved.mounts),
    ...joined("importedImages", live.importedImages, saved.importedImages),
  };
}

function slurmSpec(
  saved: Partial<SlurmClusterSpec>,
  live: Partial<SlurmClusterSpec>,
  { uids, nextJobId }: Adjustments,
): Fields {
  const users = saved.users?.map((user) => ({ ...user, uid: changedUid(user.uid, uids) }));
  const placement = ["candidates", "candidateLabels", "preference"];
  return {
    ...merged(without(saved, ["nodeLabels"]), live, ["auth", "clusterName"], "fill"),
    controller: merged(saved.controller ?? {}, live.controller ?? {}, placement),
    ...joined("users", live.users, users),
    extraConfiguration: withFirstJobId(
      saved.extraConfiguration,
      Math.max(nextJobId ?? 1, firstJobIdOf(live.extraConfiguration)),
    ),
  };
}

type Parameters = SlurmClusterSpec["extraConfiguration"];

const isFirstJobId = ({ name }: Parameters[number]): boolean => name.toLowerCase() === "firstjobid";

function firstJobIdOf(parameters: Parameters = []): number {
  return Number(parameters.find(isFirstJobId)?.value) || 1;
}

/** A job with a used ID would overwrite the restored slurm-ID.out, and hide the old job from sacct. */
export function withFirstJobId(parameters: Parameters | undefined, id: number): Parameters {
  const present = parameters ?? [];
  if (id <= firstJobIdOf(present) || id > LAST_FIRST_JOB_ID) return present;
  return [...present.filter((one) => !isFirstJobId(one)), { name: "FirstJobId", value: String(id) }];
}

/** What an administrator has to know about an object that cannot be restored as it was. */
export function notesOn(saved: AnyObject, live: AnyObject | undefined): readonly string[] {
  if (kindOf(saved) === "PersistentVolumeClaim") {
    const [volume, present] = [saved, live].map(
      (one) => partOf<{ volumeName: string }>(one, "spec").volumeName,
    );
    if (!live || volume === undefined || volume === present) return [];
    return [`${titleOf(saved)} keeps its present volume. The backup's files go to the volume ${volume}.`];
  }
  if (kindOf(saved) !== "SlurmCluster") return [];
  const { clusterName, partitions = [] } = partOf<SlurmClusterSpec>(saved, "spec");
  const notes = partitions
    .filter(({ nodes, nodeLabels }) => nodes ?? nodeLabels)
    .map(
      ({ name }) => `The partition ${name} selects nodes by name or label. Edit it, or label the new nodes.`,
    );
  if (live && partOf(live, "spec")["clusterName"] !== clusterName)
    notes.push(
      `SLURM keeps its present cluster name. List the old jobs with sacct --clusters=${clusterName}.`,
    );
  return notes;
}
