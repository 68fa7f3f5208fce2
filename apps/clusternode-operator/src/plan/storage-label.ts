import {
  findCondition,
  STORAGE_LABEL,
  STORAGE_LABEL_VALUE,
  STORAGE_MOUNTED_CONDITION,
  type Condition,
} from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";

/**
 * The label that lets pods with volumes run on a node. An outage of the whole file system, or of storage-agent,
 * changes no label: a node that has it keeps it, and a node that never mounted does not get it.
 */
export function storageLabel(
  conditions: readonly Condition[],
  node: Node | undefined,
): Readonly<Record<string, string>> {
  const mounted = findCondition(conditions, STORAGE_MOUNTED_CONDITION);
  const hasLabel = node?.metadata.labels?.[STORAGE_LABEL] === STORAGE_LABEL_VALUE;
  const isUndecided = mounted?.status === "Unknown" || mounted?.reason === "Unavailable";
  const isWanted = mounted?.status === "True" || (isUndecided && hasLabel);
  return isWanted ? { [STORAGE_LABEL]: STORAGE_LABEL_VALUE } : {};
}
