import { DEFAULT_ARCHITECTURE, MACHINE_NAMES, type Partition, type SlurmClusterSpec } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { selectNodes, type SlurmNode } from "./nodes.ts";

/** Returns the feature by which a partition selects its nodes. Nodes that join later register with it. */
function featureOf({ name }: Partition): string {
  return `partition_${name}`;
}

function hasAllNodes({ nodes, nodeLabels }: Partition): boolean {
  return nodes === undefined && nodeLabels === undefined;
}

export function architectureFeatureOf({ architecture = DEFAULT_ARCHITECTURE }: SlurmNode): string {
  return MACHINE_NAMES[architecture];
}

/** Returns a node's sorted features: its architecture, and one for each of its partitions that does not simply contain all nodes. */
export function featuresOf(
  node: SlurmNode,
  { partitions }: Pick<SlurmClusterSpec, "partitions">,
): readonly string[] {
  return partitions
    .filter((partition) => !hasAllNodes(partition) && isIn(node, partition))
    .map(featureOf)
    .concat(architectureFeatureOf(node))
    .toSorted(compareText);
}

export function partitionsOf(
  node: SlurmNode,
  { partitions }: Pick<SlurmClusterSpec, "partitions">,
): readonly Partition[] {
  return partitions.filter((partition) => isIn(node, partition));
}

function isIn(node: SlurmNode, { nodes, nodeLabels }: Partition): boolean {
  return nodes?.includes(node.name) ?? selectNodes([node], nodeLabels).length > 0;
}

export function nodeSetsOf(partitions: readonly Partition[]): readonly { name: string; feature: string }[] {
  return partitions
    .filter((partition) => !hasAllNodes(partition))
    .map((partition) => ({ name: `nodes_of_${partition.name}`, feature: featureOf(partition) }));
}

const DEFAULT_TIME = "1-00:00:00";

/** Converts SLURM's formats: minutes, minutes:seconds, hours:minutes:seconds and days-hours[:minutes[:seconds]]. */
function secondsOf(time: string): number {
  const fields = time.split(/[-:]/).map(Number);
  const units = [86_400, 3600, 60, 1].slice(time.includes("-") ? 0 : fields.length === 3 ? 1 : 2);
  return fields.reduce((sum, field, index) => sum + field * (units[index] ?? 0), 0);
}

/** Without a default, SLURM gives a job the partition's maximum. */
function pooledDefaultTime({ maxTime }: Partition): string | undefined {
  return maxTime === "UNLIMITED" || secondsOf(maxTime) > secondsOf(DEFAULT_TIME) ? DEFAULT_TIME : undefined;
}

/** The first partition is the default unless one is marked. */
export function defaultPartitionOf(partitions: readonly Partition[]): Partition | undefined {
  return partitions.find((partition) => partition.default) ?? partitions[0];
}

/** Returns the partition lines of slurm.conf, in spec order. */
export function partitionLines(partitions: readonly Partition[], isPooled: boolean): readonly string[] {
  return partitions.map((partition) => {
    const { name, maxTime, maxNodes, priorityTier, exclusive, state } = partition;
    const defaultTime = partition.defaultTime ?? (isPooled ? pooledDefaultTime(partition) : undefined);
    const isDefault = partition === defaultPartitionOf(partitions);
    return [
      `PartitionName=${name}`,
      `Nodes=${hasAllNodes(partition) ? "ALL" : `nodes_of_${name}`}`,
      `Default=${isDefault ? "YES" : "NO"}`,
      `MaxTime=${maxTime}`,
      ...(defaultTime === undefined ? [] : [`DefaultTime=${defaultTime}`]),
      ...(maxNodes === undefined ? [] : [`MaxNodes=${maxNodes}`]),
      `PriorityTier=${priorityTier}`,
      ...(exclusive ? ["OverSubscribe=EXCLUSIVE"] : []),
      `State=${state.toUpperCase()}`,
    ].join(" ");
  });
}
