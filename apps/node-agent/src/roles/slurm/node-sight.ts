import type { SlurmNodeStatus } from "@cluster-os/api";

/** This node as slurmctld sees it; whether that does not know it, or did not answer. */
export type NodeSight = NonNullable<SlurmNodeStatus["view"]> | "unknown" | "silence";
