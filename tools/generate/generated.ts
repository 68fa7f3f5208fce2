import { admissionPolicyObjects, crdOf, portsWhere, RESOURCE_DEFINITIONS } from "@cluster-os/api";
import { stringify } from "yaml";
import { TESTED_PAGE } from "../run-tests/results-table.ts";
import { testedPage } from "../run-tests/results.ts";
import { root } from "../run-tests/workspace.ts";
import { commandLinePage, configFilePage, localApiPage } from "./pages.ts";
import { resourceIndexPage, resourcePage } from "./resource-pages.ts";

/** The command that regenerates the files. */
export const GENERATE_COMMAND = "npx nx run @cluster-os/tools:generate";

const YAML_HEADER = "# Generated from libs/api by tools/generate/main.ts; a change here is lost.\n";

const PLAIN = { lineWidth: 0, aliasDuplicateObjects: false } as const;

/** The arguments of reserve-ports, as shell variables for libexec/service-ports. */
function servicePorts(): string {
  const lines = (["always", "alerts", "pool"] as const).map((when) => {
    const ports = Object.keys(portsWhere(({ reserved = [] }) => reserved.includes(when)));
    return `${when.toUpperCase()}='${ports.map((port) => port.split("/").reverse().join(":")).join(" ")}'\n`;
  });
  return lines.join("");
}

/** Returns the content of every file that is generated from the zod schemas or the test results, by its path in the repository. */
export function generatedFiles(resources = RESOURCE_DEFINITIONS): ReadonlyMap<string, string> {
  return new Map([
    ...resources.flatMap((resource): [string, string][] => [
      [`infra/crds/${resource.plural}.yaml`, YAML_HEADER + stringify(crdOf(resource), PLAIN)],
      [`docs/reference/${resource.singular}.md`, resourcePage(resource)],
    ]),
    [
      "infra/charts/cluster-os/templates/admission-policies.yaml",
      YAML_HEADER +
        admissionPolicyObjects()
          .map((object) => stringify(object, PLAIN))
          .join("---\n"),
    ],
    [TESTED_PAGE, testedPage(root)],
    ["infra/deb/cluster-os/root/usr/lib/cluster-os/service-ports.env", YAML_HEADER + servicePorts()],
    ["docs/reference/resources.md", resourceIndexPage(resources)],
    ["docs/reference/config-file.md", configFilePage()],
    ["docs/reference/local-api.md", localApiPage()],
    ["docs/reference/command-line-json.md", commandLinePage()],
  ]);
}
