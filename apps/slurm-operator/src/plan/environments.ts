import {
  hasMountedEnvironment,
  type ClusterNodeObject,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";

/** The version that a node needs to take jobs. Deleting an environment that cannot be mounted resumes the nodes. */
export function requiredVersionOf({ metadata, status }: SoftwareEnvironmentObject): string | undefined {
  return metadata.deletionTimestamp === undefined ? status?.id : undefined;
}

/** On a node without the environment, a job's tasks would silently run the system's programs instead. */
export function environmentProblemOf(
  { status }: ClusterNodeObject,
  environments: readonly SoftwareEnvironmentObject[],
): string | undefined {
  const [missing] = environments
    .filter((environment) => {
      const id = requiredVersionOf(environment);
      return id !== undefined && !hasMountedEnvironment(status?.environments, id);
    })
    .map(({ metadata }) => metadata.name)
    .toSorted(compareText);
  if (missing === undefined) return undefined;
  return status?.environments
    ? `has not mounted the environment ${missing}`
    : `needs the package cluster-os-environments for the environment ${missing}`;
}
