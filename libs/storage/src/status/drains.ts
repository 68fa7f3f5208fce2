import type { SharedFilesystemNode } from "@cluster-os/api";
import type { StorageNode } from "../placement/node.ts";

/** A drained node may be powered off at any moment, so no other running storage node may stop. */
export function withDrains(
  entries: readonly SharedFilesystemNode[],
  nodes: readonly StorageNode[],
): SharedFilesystemNode[] {
  const nodeOf = ({ name }: SharedFilesystemNode): StorageNode | undefined =>
    nodes.find((node) => node.name === name);
  const involved = entries.filter(({ monitor, stores }) => monitor || stores);
  const drained = involved.filter((entry) => nodeOf(entry)?.isDrained);
  return entries.map((entry) => {
    if (!involved.includes(entry)) return entry;
    // Once a drained node is off, Ceph's own check covers it.
    const mustWait = nodeOf(entry)?.isUp && drained.some((other) => other !== entry && nodeOf(other)?.isUp);
    return { ...entry, drained: drained.includes(entry), okToStop: entry.okToStop && !mustWait };
  });
}
