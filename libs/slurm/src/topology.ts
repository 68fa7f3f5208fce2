import { compareText } from "@cluster-os/std";
import type { SlurmNode } from "./nodes.ts";

export interface Switch {
  readonly name: string;
  /** Sorted, comma-separated node names. */
  readonly nodes: string;
}

/** Groups nodes into sorted switches by the value of a label. Nodes without the label share a separate switch. */
export function switchesOf(nodes: readonly SlurmNode[], label: string): readonly Switch[] {
  const groups = Map.groupBy(nodes, (node) => `switch_${wordOf(node.labels[label] ?? "")}`);
  return [...groups]
    .map(([name, members]) => ({
      name,
      nodes: members
        .map((node) => node.name)
        .toSorted(compareText)
        .join(","),
    }))
    .toSorted((one, other) => compareText(one.name, other.name));
}

/** Turns a label value into part of a switch name. Characters that are not valid in a label value become _. */
function wordOf(value: string): string {
  return value === "" ? "none" : `at_${value.replaceAll(/[^A-Za-z0-9.-]/g, "_")}`;
}
