import { DEFAULT_ARCHITECTURE, type Architecture } from "../cluster-node/architecture.ts";
import { STORAGE_MOUNT_POINT } from "../storage/names.ts";

/** The program whose presence shows that the package cluster-os-environments is installed. */
export const ENVIRONMENT_AGENT_PATH = "/usr/lib/cluster-os/environment-agent.js";

export const ENVIRONMENTS_ROOT = "/opt/cluster-os";
export const ENVIRONMENT_PREFIXES_DIRECTORY = `${ENVIRONMENTS_ROOT}/envs`;
export const ENVIRONMENT_MODULES_DIRECTORY = `${ENVIRONMENTS_ROOT}/modules`;
export const ENVIRONMENT_KERNELS_DIRECTORY = `${ENVIRONMENTS_ROOT}/jupyter/kernels`;
export const ENVIRONMENT_RUN_PATH = `${ENVIRONMENTS_ROOT}/run`;

/** Where a version is built and mounted. */
export function environmentPrefix(id: string): string {
  return `${ENVIRONMENT_PREFIXES_DIRECTORY}/${id}`;
}

export const ENVIRONMENTS_STORE_DIRECTORY = `${STORAGE_MOUNT_POINT}/system/environments`;

/** The directory in the shared file system with a version's image, lock and manifest. */
export function environmentStorePath(id: string, architecture: Architecture = DEFAULT_ARCHITECTURE): string {
  const directory = architecture === DEFAULT_ARCHITECTURE ? id : `${architecture}/${id}`;
  return `${ENVIRONMENTS_STORE_DIRECTORY}/${directory}`;
}

/** The `platform` of locks and manifests. */
export const CONDA_PLATFORMS = { amd64: "linux-64", arm64: "linux-aarch64" } as const;

/** The directory with an environment's local packages, each named by its SHA-256. Only root can read it. */
export function environmentUploadsPath(name: string): string {
  return `${ENVIRONMENTS_STORE_DIRECTORY}/uploads/${name}`;
}

export const ENVIRONMENTS_STATE_DIRECTORY = "/var/lib/cluster-os-environments";
export const ENVIRONMENTS_RUN_DIRECTORY = "/run/cluster-os-environments";

/** An EnvironmentsDesired as JSON. node-agent writes it, environment-agent reads it. */
export const ENVIRONMENTS_DESIRED_PATH = `${ENVIRONMENTS_STATE_DIRECTORY}/desired.json`;

/** An EnvironmentsNodeStatus as JSON. environment-agent writes it, node-agent reads it. */
export const ENVIRONMENTS_REPORT_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/report.json`;

export const ENVIRONMENT_VOLUMES_DIRECTORY = `${ENVIRONMENTS_RUN_DIRECTORY}/volumes`;

/** What a volume claim shows to a pod. The path is inside a read-only file system, so it exists only while that is mounted. */
export function environmentVolumePath(id: string): string {
  return `${ENVIRONMENT_VOLUMES_DIRECTORY}/${id}/root`;
}

/** The ConfigMap, in the namespace cluster-os, and its key whose value is an EnvironmentsDesired as JSON. */
export const ENVIRONMENTS_CONFIG_MAP = "software-environments";
export const ENVIRONMENTS_DESIRED_KEY = "desired.json";

/** The ConfigMap's key for one architecture. Older releases read only the keys of amd64, so they never see another image. */
export function environmentsKeyFor(key: string, architecture: Architecture): string {
  return architecture === DEFAULT_ARCHITECTURE ? key : `${architecture}.${key}`;
}

/** The ClusterNode condition that reports whether the node has mounted the default version of every environment. */
export const ENVIRONMENTS_READY_CONDITION = "EnvironmentsReady";

/** The Node label that pods select to run only where that condition is true, and its value. */
export const ENVIRONMENTS_LABEL = "cluster-os.dev/environments";
export const ENVIRONMENTS_LABEL_VALUE = "ready";

export const ENVIRONMENT_STORAGE_CLASS = "cluster-os-environment";

/** Annotation of a claim: NAME or NAME/ID. The default is the name of the claim. */
export const ENVIRONMENT_CLAIM_ANNOTATION = "cluster-os.dev/environment";

/** Annotation of a new SoftwareEnvironment: the operator ignores it until a restore has written its versions to the status. */
export const ENVIRONMENT_RESTORING_ANNOTATION = "cluster-os.dev/restoring";

export const MAX_ENVIRONMENTS = 64;
/** The most versions of all environments together. */
export const MAX_ENVIRONMENT_VERSIONS = 256;
export const MAX_ENVIRONMENT_FILE_LENGTH = 65_536;
/** The most requirements files, and the most local packages, that one environment can name. */
export const MAX_ENVIRONMENT_LOCAL_FILES = 32;
export const MAX_ENVIRONMENT_MESSAGE_LENGTH = 8192;
/** The most packages that a status lists. The lock has all of them. */
export const MAX_REPORTED_PACKAGES = 64;
