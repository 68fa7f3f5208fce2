/** A cluster in a lab, for scenarios and benchmarks. */
export { Cluster, KUBECTL, type CommandOptions, type CommandResult, type LabNode } from "./cluster.ts";
export { findReadyServer } from "./ready-server.ts";
export type { ClusterSpec, WaitSettings } from "./spec.ts";
export { isControllerUnavailable } from "./transient.ts";
