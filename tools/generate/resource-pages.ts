import {
  apiVersionOf,
  kubernetesSchema,
  type PageBlock,
  type PrinterColumn,
  type ResourceDefinition,
} from "@cluster-os/api";
import { fieldsOf, fieldTable, table } from "./fields.ts";
import { code, page } from "./pages.ts";

/** Renders a resource's reference page. */
export function resourcePage(resource: ResourceDefinition): string {
  const { introduction = [], sections = [], statusNotes = [] } = resource.page ?? {};
  return page(
    resource.kind,
    opening(resource),
    ...introduction.map(markdownOf),
    "## Columns",
    columnTable(resource.columns),
    ...sections.map(markdownOf),
    "## spec",
    fieldTable(fieldsOf(kubernetesSchema(resource.spec))),
    "## status",
    fieldTable(fieldsOf(kubernetesSchema(resource.status))),
    ...statusNotes.map(markdownOf),
  );
}

/** Renders the page that links to the page of each resource. */
export function resourceIndexPage(resources: readonly ResourceDefinition[]): string {
  const rows = resources.map(({ kind, singular, description }) => [`[${kind}](${singular}.md)`, description]);
  return page("Resources", table(["kind", "meaning"], rows));
}

/** Renders a resource page's first paragraph: the description, and how to list the objects. */
function opening(resource: ResourceDefinition): string {
  const { plural, shortNames, categories, description, scope } = resource;
  const where = scope === "Cluster" ? "cluster-wide" : "in a namespace";
  const short = shortNames.map((name) => `\`kubectl get ${name}\``).join(", ");
  return (
    `${description} API version \`${apiVersionOf(resource)}\`, ${where}. List with \`kubectl get ${plural}\` or ` +
    `${short}, or together with the other Cluster-OS resources with \`kubectl get ${categories.join("`, `")}\`.`
  );
}

function columnTable(columns: readonly PrinterColumn[]): string {
  return table(
    ["column", "from", "meaning"],
    columns.map(({ name, jsonPath, description, isWide = false }) => [
      isWide ? `${name} (\`-o wide\`)` : name,
      `\`${jsonPath}\``,
      description,
    ]),
  );
}

function markdownOf(block: PageBlock): string {
  if (typeof block === "string") return block;
  return "shell" in block ? code("sh", block.shell) : table(block.head, block.rows);
}
