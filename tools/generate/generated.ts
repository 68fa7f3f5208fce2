import { admissionPolicyObjects, crdOf, RESOURCE_DEFINITIONS } from "@cluster-os/api";
import { stringify } from "yaml";
import { commandLinePage, configFilePage, localApiPage } from "./pages.ts";
import {
  clusterConfigurationPage,
  clusterNodePage,
  slurmClusterPage,
  slurmTokenPage,
} from "./resource-pages.ts";
import {
  clusterUserPage,
  jupyterHubPage,
  sharedFilesystemPage,
  softwareEnvironmentPage,
} from "./workspace-pages.ts";

/** The command that regenerates the files. */
export const GENERATE_COMMAND = "npx nx run @cluster-os/tools:generate";

const YAML_HEADER = "# Generated from libs/api by tools/generate/main.ts; a change here is lost.\n";

const PLAIN = { lineWidth: 0, aliasDuplicateObjects: false } as const;

/** Returns the content of every file that is generated from the schemas in libs/api, by its path in the repository. */
export function generatedFiles(): ReadonlyMap<string, string> {
  return new Map([
    ...RESOURCE_DEFINITIONS.map((definition): [string, string] => [
      `infra/crds/${definition.plural}.yaml`,
      YAML_HEADER + stringify(crdOf(definition), PLAIN),
    ]),
    [
      "infra/charts/cluster-os/templates/admission-policies.yaml",
      YAML_HEADER +
        admissionPolicyObjects()
          .map((object) => stringify(object, PLAIN))
          .join("---\n"),
    ],
    ["docs/reference/clusterconfiguration.md", clusterConfigurationPage()],
    ["docs/reference/clusternode.md", clusterNodePage()],
    ["docs/reference/clusteruser.md", clusterUserPage()],
    ["docs/reference/jupyterhub.md", jupyterHubPage()],
    ["docs/reference/sharedfilesystem.md", sharedFilesystemPage()],
    ["docs/reference/slurmcluster.md", slurmClusterPage()],
    ["docs/reference/slurmtoken.md", slurmTokenPage()],
    ["docs/reference/softwareenvironment.md", softwareEnvironmentPage()],
    ["docs/reference/config-file.md", configFilePage()],
    ["docs/reference/local-api.md", localApiPage()],
    ["docs/reference/command-line-json.md", commandLinePage()],
  ]);
}
