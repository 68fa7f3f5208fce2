import type { SlurmNodeStatus } from "@cluster-os/api";

/** This node's state in slurmctld: "unknown" if it is not registered, and "no-response" if slurmctld did not respond. */
export type NodeQueryResult = NonNullable<SlurmNodeStatus["view"]> | "unknown" | "no-response";

const IDLE_STATES = ["IDLE", "DYNAMIC_NORM"];

/** Whether a node is in service and runs no job. */
export function isIdle({ states }: { readonly states: readonly string[] }): boolean {
  return states.includes("IDLE") && states.every((state) => IDLE_STATES.includes(state));
}
