import {
  ENVIRONMENTS_LABEL,
  ENVIRONMENTS_LABEL_VALUE,
  ENVIRONMENTS_READY_CONDITION,
  findCondition,
  type Condition,
} from "@cluster-os/api";

/** The label that lets pods with a claim for a software environment be scheduled on a node. */
export function environmentsLabel(
  conditions: readonly Condition[] | undefined,
): Readonly<Record<string, string>> {
  const isReady = findCondition(conditions, ENVIRONMENTS_READY_CONDITION)?.status === "True";
  return isReady ? { [ENVIRONMENTS_LABEL]: ENVIRONMENTS_LABEL_VALUE } : {};
}
