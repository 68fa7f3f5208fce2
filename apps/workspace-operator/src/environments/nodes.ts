/** What the controller reads from ClusterNodes. */
import {
  architectureOf,
  findCondition,
  storageBytes,
  type Architecture,
  type ClusterNodeObject,
  type EnvironmentsNodeStatus,
} from "@cluster-os/api";

export interface EnvironmentNode {
  readonly name: string;
  /** Undefined if the node is revoked or has not reported its hardware. */
  readonly architecture?: Architecture | undefined;
  /** Whether its builder accepts a version's ID. Older releases do not, and report no architecture. */
  readonly acceptsId?: boolean;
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
    architecture: spec?.admission === "Revoked" ? undefined : architectureOf({ status }),
    acceptsId: status.capabilities?.architecture !== undefined,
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
