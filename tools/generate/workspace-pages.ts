import {
  ClusterUser,
  JupyterHub,
  kubernetesSchema,
  MAX_ENVIRONMENT_VERSIONS,
  MAX_ENVIRONMENTS,
  SharedFilesystem,
  SoftwareEnvironment,
  type ResourceDefinition,
} from "@cluster-os/api";
import { fieldsOf, fieldTable, table } from "./fields.ts";
import { page } from "./pages.ts";
import { columnTable, opening } from "./resource-pages.ts";

export function clusterUserPage(): string {
  return workspacePage(ClusterUser, "See the [guide](../guides/users.md).", [
    ["Ready", "the account is usable on every node that is up"],
  ]);
}

export function sharedFilesystemPage(): string {
  return workspacePage(
    SharedFilesystem,
    "There is one, `default`. workspace-operator creates it when the first node has the package `cluster-os-storage`.",
    [
      ["Ready", "the file system is available"],
      ["Redundant", "every file has all its copies, and at least two"],
      ["NearFull", "little space is left: delete files or add a node"],
    ],
  );
}

export function jupyterHubPage(): string {
  return workspacePage(
    JupyterHub,
    "There is one, `default`. It is created once, when the first node has the package `cluster-os-jupyter`. See the [guide](../guides/jupyter.md).",
    [
      ["Ready", "the hub answers, the proxy runs and a node serves the page"],
      ["Released", "Helm has deployed the current spec"],
      ["Drifted", "objects of the release were changed by hand"],
      ["KubeSpawnerReady", "a trial server started in a pod after the last release"],
      ["SlurmSpawnerReady", "a trial server started in a SLURM job after the last release"],
      ["FrontDoorReady", "a node serves port 443"],
      ["CertificateReady", "the requested certificate is in use"],
    ],
    "jupyterhub-operator",
  );
}

export function softwareEnvironmentPage(): string {
  return workspacePage(
    SoftwareEnvironment,
    `A cluster has at most ${MAX_ENVIRONMENTS}, with ${MAX_ENVIRONMENT_VERSIONS} versions in total. Mirrors and the proxy are set in the ` +
      "[ClusterConfiguration](clusterconfiguration.md). See the [guide](../guides/environments.md).",
    [
      ["Resolved", "the solver has chosen the packages for the current spec"],
      ["Built", "their image is in the shared file system"],
      ["Distributed", "every ready node has mounted it, apart from nodes with `spec.unschedulable`"],
      ["Ready", "it is the default version. While this is False, the version in `status.id` keeps working"],
    ],
  );
}

function workspacePage(
  resource: ResourceDefinition,
  introduction: string,
  conditions: readonly (readonly [type: string, meaning: string])[],
  operator = "workspace-operator",
): string {
  const { kind, columns, spec, status } = resource;
  return page(
    kind,
    opening(resource),
    introduction,
    "## Columns",
    columnTable(columns),
    "## Conditions",
    table(["type", "True means"], conditions),
    `${operator} writes the status.`,
    "## spec",
    fieldTable(fieldsOf(kubernetesSchema(spec))),
    "## status",
    fieldTable(fieldsOf(kubernetesSchema(status))),
  );
}
