import {
  architectureOf,
  ARCHITECTURES,
  DEFAULT_ARCHITECTURE,
  environmentVariantOf,
  hasMountedEnvironment,
  type Architecture,
  type ClusterNodeObject,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import type { NodeInfo } from "./node-info.ts";

/** The version that a node needs to take jobs. Deleting an environment that cannot be mounted resumes the nodes. */
function requiredVersionOf(
  { metadata, status }: SoftwareEnvironmentObject,
  architecture: Architecture,
): string | undefined {
  return metadata.deletionTimestamp === undefined
    ? environmentVariantOf(status, architecture)?.id
    : undefined;
}

/** The required version of each architecture. */
export function requiredVersionsOf(environment: SoftwareEnvironmentObject): (string | undefined)[] {
  return ARCHITECTURES.map((architecture) => requiredVersionOf(environment, architecture));
}

/** The old versions that unfinished jobs name. As with defaults, those of a deleted environment are not required. */
export function oldVersionsInUse(
  nodeInfos: readonly Pick<NodeInfo, "isReady" | "slurm">[],
  environments: readonly SoftwareEnvironmentObject[],
  architecture: Architecture = DEFAULT_ARCHITECTURE,
): string[] {
  const used = nodeInfos.flatMap(({ isReady, slurm }) =>
    isReady ? (slurm?.controller?.jobEnvironments ?? []) : [],
  );
  return environments
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .flatMap(({ status }) => environmentVariantOf(status, architecture)?.versions ?? [])
    .filter(({ id, state }) => state === "Old" && used.includes(id))
    .map(({ id }) => id)
    .toSorted(compareText);
}

/** On a node without the environment, a job's tasks would silently run the system's programs instead. */
export function environmentProblemOf(
  node: ClusterNodeObject,
  environments: readonly SoftwareEnvironmentObject[],
  oldVersions: readonly string[],
): string | undefined {
  const { status } = node;
  const [missing] = environments
    .filter((environment) => {
      if (!status?.environments) return requiredVersionsOf(environment).some((one) => one !== undefined);
      const id = requiredVersionOf(environment, architectureOf(node) ?? DEFAULT_ARCHITECTURE);
      return id !== undefined && !hasMountedEnvironment(status.environments, id);
    })
    .map(({ metadata }) => metadata.name)
    .toSorted(compareText);
  if (missing === undefined) {
    const old = oldVersions.find((id) => !hasMountedEnvironment(status?.environments, id));
    return old === undefined ? undefined : `has not mounted the environment version ${old}, which jobs use`;
  }
  return status?.environments
    ? `has not mounted the environment ${missing}`
    : `needs the package cluster-os-environments for the environment ${missing}`;
}
