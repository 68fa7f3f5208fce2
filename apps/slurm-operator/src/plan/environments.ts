import {
  hasMountedEnvironment,
  type ClusterNodeObject,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import type { NodeInfo } from "./node-info.ts";

/** The version that a node needs to take jobs. Deleting an environment that cannot be mounted resumes the nodes. */
export function requiredVersionOf({ metadata, status }: SoftwareEnvironmentObject): string | undefined {
  return metadata.deletionTimestamp === undefined ? status?.id : undefined;
}

/** The old versions that unfinished jobs name. As with defaults, those of a deleted environment are not required. */
export function oldVersionsInUse(
  nodeInfos: readonly Pick<NodeInfo, "isReady" | "slurm">[],
  environments: readonly SoftwareEnvironmentObject[],
): string[] {
  const used = nodeInfos.flatMap(({ isReady, slurm }) =>
    isReady ? (slurm?.controller?.jobEnvironments ?? []) : [],
  );
  return environments
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .flatMap(({ status }) => status?.versions ?? [])
    .filter(({ id, state }) => state === "Old" && used.includes(id))
    .map(({ id }) => id)
    .toSorted(compareText);
}

/** On a node without the environment, a job's tasks would silently run the system's programs instead. */
export function environmentProblemOf(
  { status }: ClusterNodeObject,
  environments: readonly SoftwareEnvironmentObject[],
  oldVersions: readonly string[],
): string | undefined {
  const [missing] = environments
    .filter((environment) => {
      const id = requiredVersionOf(environment);
      return id !== undefined && !hasMountedEnvironment(status?.environments, id);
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
