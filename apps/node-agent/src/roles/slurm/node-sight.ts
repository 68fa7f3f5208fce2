import type { SlurmNodeStatus } from "@cluster-os/api";

/** This node as slurmctld sees it; whether that does not know it, or did not answer. */
export type NodeSight = NonNullable<SlurmNodeStatus["view"]> | "unknown" | "silence";

const IDLE_STATES = ["IDLE", "DYNAMIC_NORM"];

/** Whether a node is in service and runs no job. */
export function isIdle({ states }: { readonly states: readonly string[] }): boolean {
  return states.includes("IDLE") && states.every((state) => IDLE_STATES.includes(state));
}
