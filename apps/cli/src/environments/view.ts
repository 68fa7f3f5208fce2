import { stripVTControlCharacters } from "node:util";
import {
  storageSizeText,
  type SoftwareEnvironmentObject,
  type SoftwareEnvironmentStatus,
} from "@cluster-os/api";
import { renderTable } from "../output/table.ts";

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
  return {
    name: metadata.name,
    ...status,
    stage: (isCurrent ? status.stage : undefined) ?? waiting,
    // It can contain the output of a package's script.
    message: isCurrent ? stripVTControlCharacters(status.message ?? "") : "waiting for workspace-operator",
  };
}

/** The start of a message, on one line. */
export function shortMessage(message: string): string {
  const line = message.replaceAll(/\s+/g, " ").trim();
  return line.length > SHORT_MESSAGE_LENGTH ? `${line.slice(0, SHORT_MESSAGE_LENGTH)}...` : line;
}

export function renderEnvironments(views: readonly EnvironmentView[]): string {
  const rows = views.map(({ name, stage, id = "", size = "", nodes = "", kernel }) => [
    name,
    stage,
    id,
    size,
    nodes,
    kernel === true ? "yes" : "no",
  ]);
  const notes = views
    .filter(({ stage, message }) => stage !== "Ready" && message !== "")
    .map(({ name, message }) => `${name}: ${shortMessage(message)}\n`);
  return renderTable(["ENVIRONMENT", "STAGE", "VERSION", "SIZE", "NODES", "KERNEL"], rows) + notes.join("");
}

export function renderEnvironment(view: EnvironmentView): string {
  const { name, solution, versions = [], notes = [] } = view;
  const kernel = view.kernel === true ? `, or the kernel "${name}" in a notebook` : "";
  const rows = {
    Name: name,
    Stage: `${view.stage}\n${view.stage === "Ready" ? "" : view.message}`.trim(),
    Nodes: view.nodes,
    Packages: solution && `${solution.packages.join(" ")} (${solution.packageCount} with dependencies)`,
    Versions: versions
      .map(({ id, state, sizeBytes, message = "" }) =>
        `${id}  ${state}  ${storageSizeText(sizeBytes)}  ${message}`.trim(),
      )
      .join("\n"),
    Notes: notes.join("\n"),
    Use: view.id === undefined || view.stage === "Deleting" ? "" : `\`module load ${name}\`${kernel}`,
  };
  return Object.entries(rows)
    .flatMap(([label, text]) =>
      (text ? text.split("\n") : []).map((line, at) => (at === 0 ? label : "").padEnd(10) + line),
    )
    .join("\n");
}
