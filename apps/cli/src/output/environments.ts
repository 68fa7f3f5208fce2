import { stripVTControlCharacters } from "node:util";
import {
  storageSizeText,
  type EnvironmentState,
  type SoftwareEnvironmentObject,
  type SoftwareEnvironmentStatus,
} from "@cluster-os/api";
import { renderTable } from "./table.ts";

const SHORT_MESSAGE_LENGTH = 200;

/** An environment in the output of `cluster-os env -o json`: its name and its status. */
export interface EnvironmentView extends SoftwareEnvironmentStatus {
  readonly name: string;
  readonly stage: string;
  readonly message: string;
}

/** The stage of an earlier spec is not shown. */
export function viewOf({ metadata, status = {} }: SoftwareEnvironmentObject): EnvironmentView {
  const isCurrent = (status.observedGeneration ?? 0) >= (metadata.generation ?? 1);
  const waiting = metadata.deletionTimestamp === undefined ? "Pending" : "Deleting";
  const progressOf = ({ stage, message = "" }: EnvironmentState) => ({
    stage: (isCurrent ? stage : undefined) ?? waiting,
    // It can contain the output of a package's script.
    message: isCurrent ? stripVTControlCharacters(message) : "waiting for workspace-operator",
  });
  const architectures = status.architectures?.map((one) => ({ ...one, ...progressOf(one) }));
  return { name: metadata.name, ...status, ...progressOf(status), ...(architectures && { architectures }) };
}

/** The state of each architecture. Its `architecture` is undefined in a cluster that has only amd64. */
export function variantsOf(view: EnvironmentView): readonly (EnvironmentState & { stage: string })[] {
  return view.architectures ?? [view];
}

/** The start of a message, on one line. */
export function shortMessage(message: string): string {
  const line = message.replaceAll(/\s+/g, " ").trim();
  return line.length > SHORT_MESSAGE_LENGTH ? `${line.slice(0, SHORT_MESSAGE_LENGTH)}...` : line;
}

export function renderEnvironments(views: readonly EnvironmentView[]): string {
  const hasArchitectures = views.some(({ architectures }) => architectures !== undefined);
  const rows = views.map(({ name, stage, id = "", size = "", nodes = "", kernel, architectures = [] }) => [
    name,
    stage,
    id,
    size,
    nodes,
    kernel === true ? "yes" : "no",
    ...(hasArchitectures ? [architectures.map((one) => `${one.architecture}: ${one.stage}`).join(", ")] : []),
  ]);
  const notes = views.flatMap((view) =>
    variantsOf(view)
      .filter(({ stage, message }) => stage !== "Ready" && stage !== "Unused" && message !== "")
      .map(
        ({ architecture, message = "" }) =>
          `${view.name}${architecture ? ` (${architecture})` : ""}: ${shortMessage(message)}\n`,
      ),
  );
  const head = ["ENVIRONMENT", "STAGE", "VERSION", "SIZE", "NODES", "KERNEL"];
  return renderTable(hasArchitectures ? [...head, "ARCHITECTURES"] : head, rows) + notes.join("");
}

export function renderEnvironment(view: EnvironmentView): string {
  const { name, notes = [] } = view;
  const kernel = view.kernel === true ? `, or the kernel "${name}" in a notebook` : "";
  const use = view.id === undefined || view.stage === "Deleting" ? "" : `\`module load ${name}\`${kernel}`;
  const sections = [
    renderRows({ Name: name }),
    ...variantsOf(view).map(renderVariant),
    renderRows({ Notes: notes.join("\n"), Use: use }),
  ];
  return sections.filter((text) => text !== "").join(view.architectures ? "\n\n" : "\n");
}

function renderVariant(variant: EnvironmentState): string {
  const { stage = "", message = "", solution, versions = [] } = variant;
  return renderRows({
    Arch: variant.architecture,
    Stage: `${stage}\n${stage === "Ready" ? "" : message}`.trim(),
    Nodes: variant.nodes,
    Packages: solution && `${solution.packages.join(" ")} (${solution.packageCount} with dependencies)`,
    Versions: versions
      .map((one) => `${one.id}  ${one.state}  ${storageSizeText(one.sizeBytes)}  ${one.message ?? ""}`.trim())
      .join("\n"),
  });
}

function renderRows(rows: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(rows)
    .flatMap(([label, text]) =>
      (text ? text.split("\n") : []).map((line, at) => (at === 0 ? label : "").padEnd(10) + line),
    )
    .join("\n");
}
