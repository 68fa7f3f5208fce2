/** What the controller reads from ClusterNodes. */
import {
  findCondition,
  storageBytes,
  type ClusterNodeObject,
  type EnvironmentsNodeStatus,
} from "@cluster-os/api";

export interface EnvironmentNode {
  readonly name: string;
  readonly isReady: boolean;
  /** When `isReady` last changed. */
  readonly since: number;
  readonly isCordoned: boolean;
  readonly hasStorage: boolean;
  readonly memoryBytes: number;
  /** Undefined without the package cluster-os-environments. */
  readonly report: EnvironmentsNodeStatus | undefined;
}

export function environmentNodeOf({ metadata, spec, status = {} }: ClusterNodeObject): EnvironmentNode {
  const ready = findCondition(status.conditions, "Ready");
  return {
    name: metadata.name,
    isReady: ready?.status === "True" && spec?.admission !== "Revoked",
    since: ready ? Date.parse(ready.lastTransitionTime) : 0,
    isCordoned: spec?.unschedulable === true,
    hasStorage: status.storage?.mount.state === "Mounted",
    memoryBytes: storageBytes(status.capabilities?.memory ?? "") ?? 0,
    report: status.environments,
  };
}

/** The nodes that must have a version before it becomes the default. */
export function servingNodes(nodes: readonly EnvironmentNode[]): readonly EnvironmentNode[] {
  return nodes.filter(({ isReady, isCordoned, report }) => isReady && !isCordoned && report !== undefined);
}
