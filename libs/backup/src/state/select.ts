/** Decides which Kubernetes objects belong in a backup: those that a new cluster does not create for itself. */
import {
  ALERTS_SECRET,
  FRONT_DOOR_CA_SECRET,
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_RELEASE,
  UID_LEDGER_CONFIG_MAP,
  MANAGED_BY,
  MOUNTS_SECRET,
  NAMESPACE,
  SLURM_CLUSTER_NAME,
  slurmDatabaseLoginName,
  slurmMailLoginName,
  SYSTEM_NAMESPACES,
  USER_ACCESS_LABEL,
  USER_IDENTITIES_NAMESPACE,
  USER_PASSWORDS_SECRET,
} from "@cluster-os/api";
import type { AnyObject } from "@cluster-os/kube";
import { kindOf, partOf, titleOf } from "./format.ts";

export const PASSWORDS = `Secret ${NAMESPACE}/${USER_PASSWORDS_SECRET}`;
export const LEDGER = `ConfigMap ${NAMESPACE}/${UID_LEDGER_CONFIG_MAP}`;

/** The namespace cluster-os also holds the node, join, Ceph and SLURM keys, so only these objects leave or enter it. */
const FROM_OWN_NAMESPACE: readonly string[] = [
  PASSWORDS,
  LEDGER,
  ...[
    FRONT_DOOR_CA_SECRET,
    slurmDatabaseLoginName(SLURM_CLUSTER_NAME),
    slurmMailLoginName(SLURM_CLUSTER_NAME),
    ALERTS_SECRET.name,
    MOUNTS_SECRET.name,
  ].map((name) => `Secret ${NAMESPACE}/${name}`),
];

/** Kinds that describe the present nodes or the present moment. */
export const TRANSIENT_KINDS: readonly string[] = [
  ...["ClusterNode", "Node", "CSINode", "CSIStorageCapacity", "ResourceSlice", "VolumeAttachment"],
  ...["CertificateSigningRequest", "Event", "IPAddress", "Lease", "ServiceCIDR"],
];

/** Kinds that count whichever component created them. */
const ALWAYS: readonly string[] = [
  ...[
    "ClusterConfiguration",
    "ClusterGroup",
    "ClusterUser",
    "JupyterHub",
    "SharedFilesystem",
    "SlurmCluster",
  ],
  ...["LimitRange", "PersistentVolume", "PersistentVolumeClaim", "ResourceQuota"],
];

/** Their owner creates them again. Other owned objects stay, because one may hold the password of a database in a volume. */
const DERIVED_KINDS: readonly string[] = ["ControllerRevision", "EndpointSlice", "Job", "Pod", "ReplicaSet"];

const SYSTEM_MANAGER =
  /^(kube-apiserver|kube-controller-manager|kubeadm|k3s.*|deploy@.*|cluster-os-bootstrap|api-priority-and-fairness.*)$/;
const SYSTEM_NAME = /^(system:|kubeadm:)|\.(cluster-os\.dev|(k3s|helm)\.cattle\.io)$|^kube-root-ca\.crt$/;

export function belongsInBackup(object: AnyObject): boolean {
  const kind = kindOf(object);
  const { name, namespace, labels, deletionTimestamp } = object.metadata;
  if (TRANSIENT_KINDS.includes(kind) || isDerived(object) || isFinished(object)) return false;
  // A volume that was deleted by mistake stays in use for as long as its claim exists.
  if (deletionTimestamp !== undefined && partOf(object, "status")["phase"] !== "Bound") return false;
  if (namespace === NAMESPACE && kind !== "SlurmToken") return FROM_OWN_NAMESPACE.includes(titleOf(object));
  if (namespace === USER_IDENTITIES_NAMESPACE || isFromOwnChart(object)) return false;
  if (kind === "Namespace" && (name === JUPYTERHUB_NAMESPACE || labels?.[USER_ACCESS_LABEL])) return true;
  if (kind === "Pod" && namespace === JUPYTERHUB_NAMESPACE) return false;
  return ALWAYS.includes(kind) || !isSystemCreated(object);
}

/** Whether the object is in a scope that users share with the cluster's own components. */
export function isInSystemScope({ metadata: { namespace } }: AnyObject): boolean {
  return namespace === undefined || SYSTEM_NAMESPACES.includes(namespace);
}

function isDerived(object: AnyObject): boolean {
  return (object.metadata.ownerReferences ?? []).some(
    (owner) =>
      owner.apiVersion.startsWith("cluster-os.dev/") ||
      ["Node", "Pod"].includes(kindOf(owner)) ||
      (owner.controller === true && DERIVED_KINDS.includes(kindOf(object))),
  );
}

/** A finished pod or Job would run again. */
function isFinished(object: AnyObject): boolean {
  const { phase, conditions = [] } = partOf<{
    phase: string;
    conditions: readonly { type: string; status: string }[];
  }>(object, "status");
  switch (kindOf(object)) {
    case "Pod":
      return phase === "Succeeded" || phase === "Failed";
    case "Job":
      return conditions.some(
        ({ type, status }) => ["Complete", "Failed"].includes(type) && status === "True",
      );
    case "PersistentVolume":
      return phase === "Released" && partOf(object, "spec")["persistentVolumeReclaimPolicy"] === "Delete";
    default:
      return false;
  }
}

function isFromOwnChart({ metadata: { namespace, labels = {}, annotations = {} } }: AnyObject): boolean {
  const release = labels["owner"] === "helm" ? labels["name"] : annotations["meta.helm.sh/release-name"];
  const home = annotations["meta.helm.sh/release-namespace"] ?? namespace;
  return (
    release !== undefined &&
    (home === NAMESPACE || (home === JUPYTERHUB_NAMESPACE && release === JUPYTERHUB_RELEASE))
  );
}

function isSystemCreated(object: AnyObject): boolean {
  const { name, namespace, labels = {}, managedFields = [] } = object.metadata;
  const writers = managedFields.filter(({ subresource }) => subresource === undefined);
  if (kindOf(object) === "ServiceAccount" && name === "default")
    return !("imagePullSecrets" in object || "automountServiceAccountToken" in object);
  return (
    Object.entries(MANAGED_BY).every(([label, value]) => labels[label] === value) ||
    "kubernetes.io/bootstrapping" in labels ||
    SYSTEM_NAME.test(name) ||
    ["kube-public/cluster-info", "kube-system/cluster-os-backup"].includes(`${namespace}/${name}`) ||
    object["type"] === "bootstrap.kubernetes.io/token" ||
    (writers.length > 0 && writers.every(({ manager = "" }) => SYSTEM_MANAGER.test(manager)))
  );
}
