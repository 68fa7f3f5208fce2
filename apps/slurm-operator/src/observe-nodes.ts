import { architectureOf, DEFAULT_ARCHITECTURE, type SlurmClusterSpec } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import type { SlurmReconcilerOptions } from "./context.ts";
import { environmentProblemOf, oldVersionsInUse } from "./plan/environments.ts";
import { nodeInfoOf, type NodeInfo } from "./plan/node-info.ts";

/** Returns what the plans need to know about each node, sorted by name. */
export function observeNodes(
  options: SlurmReconcilerOptions,
  { nodeLabels }: SlurmClusterSpec,
): readonly NodeInfo[] {
  const { clusterNodes, nodes } = options;
  const environments = options.environments.list();
  const reports = clusterNodes.list().map((node) => nodeInfoOf(node, false));
  const oldVersions = {
    amd64: oldVersionsInUse(reports, environments, "amd64"),
    arm64: oldVersionsInUse(reports, environments, "arm64"),
  };
  return clusterNodes
    .list()
    .map((node) => ({
      ...nodeInfoOf(node, nodes.get(node.metadata.name)?.spec?.unschedulable === true, nodeLabels),
      environmentProblem: environmentProblemOf(
        node,
        environments,
        oldVersions[architectureOf(node) ?? DEFAULT_ARCHITECTURE],
      ),
    }))
    .toSorted((one, other) => compareText(one.name, other.name));
}
