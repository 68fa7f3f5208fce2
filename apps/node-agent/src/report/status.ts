import {
  ENVIRONMENTS_READY_CONDITION,
  findCondition,
  setCondition,
  STORAGE_MOUNTED_CONDITION,
  STORAGE_ROLE,
  type ClusterNodeStatus,
  type Condition,
  type NodeCapabilities,
  type NodeStatus,
} from "@cluster-os/api";
import type { HostVersions } from "@cluster-os/hardware";
import type { Timeouts } from "@cluster-os/std";
import { evaluateClock, type ClockObserved } from "@cluster-os/time";
import type { RoleCondition, RoleName, RoleStatus } from "../roles/role.ts";
import { kubernetesCondition, meshCondition, type KubeletObserved } from "./conditions.ts";
import { meshReach, meshReport } from "./mesh.ts";

const NODE_CONDITIONS: readonly string[] = ["MeshConnected", "KubernetesReady", "ClockSynchronized"];

const ROLE_CONDITIONS: Readonly<Record<RoleName, readonly string[]>> = {
  accounts: [],
  environments: [ENVIRONMENTS_READY_CONDITION],
  ingress: [],
  jupyter: [],
  mounts: [],
  slurm: ["SlurmRegistered"],
  storage: [STORAGE_MOUNTED_CONDITION],
};

/** The conditions that node-agent writes. The control plane owns the others. */
export const OWN_CONDITIONS: readonly string[] = [
  ...NODE_CONDITIONS,
  ...Object.values(ROLE_CONDITIONS).flat(),
];

/** What an installed role reports. Where a part is undefined, the value that the API has is kept. */
export interface RoleReport {
  readonly name: RoleName;
  readonly status: RoleStatus | undefined;
  readonly conditions: readonly RoleCondition[] | undefined;
}

/** The inputs of a report. */
export interface ReportObserved {
  readonly capabilities: NodeCapabilities;
  readonly versions: HostVersions;
  /** The last status from bootstrap. */
  readonly node: NodeStatus;
  /** Whether bootstrap has been unresponsive for so long that its mesh status is outdated. */
  readonly isStale: boolean;
  readonly kubelet: KubeletObserved;
  readonly timeouts?: Timeouts;
  readonly clock: ClockObserved;
  readonly roles: readonly RoleReport[];
  /** The generation and the stored status of the ClusterNode. */
  readonly generation: number;
  readonly current: ClusterNodeStatus | undefined;
}

/** Computes node-agent's part of the ClusterNode's status. The same observations give the same report. */
export function planStatus(observed: ReportObserved, wallTimeMs: number): ClusterNodeStatus {
  const { node, capabilities, versions, generation } = observed;
  const { mesh } = node;
  const parts = roleStatus(observed);
  // Last, so that the first role is still server or worker.
  const roles = [...node.roles.toSorted(), ...(parts.storage?.osd ? [STORAGE_ROLE] : [])];
  return {
    nodeID: node.nodeId,
    ...(node.index !== undefined && { index: node.index }),
    ...(node.label !== undefined && { label: node.label }),
    roles,
    rolesText: roles.join(","),
    capabilities,
    addresses: addressesOf(node),
    ...(mesh && { mesh: meshReport(mesh, wallTimeMs) }),
    versions: { clusterOs: node.version, ...versions },
    ...(node.timeZone !== undefined && { timeZone: node.timeZone }),
    ...parts,
    conditions: conditionsOf(observed, wallTimeMs),
    observedGeneration: generation,
  };
}

function roleStatus({ roles, current }: ReportObserved): RoleStatus {
  const parts = roles.map(({ name, status = current }) => [name, status?.[name]] as const);
  return Object.fromEntries(parts.filter(([, part]) => part !== undefined));
}

function addressesOf(node: NodeStatus): NonNullable<ClusterNodeStatus["addresses"]> {
  const mesh = node.address === undefined ? [] : [{ type: "Mesh" as const, address: node.address }];
  const underlay = [...node.underlayAddresses]
    .sort()
    .map((address) => ({ type: "Underlay" as const, address }));
  return [...mesh, ...underlay];
}

function conditionsOf(observed: ReportObserved, wallTimeMs: number): Condition[] {
  const { node, isStale, kubelet, roles, generation } = observed;
  const kept = [...NODE_CONDITIONS, ...roles.flatMap(keptConditions)];
  const own = (observed.current?.conditions ?? []).filter(({ type }) => kept.includes(type));
  const reach = node.mesh && !isStale ? meshReach(node.mesh, wallTimeMs) : undefined;
  const evaluated = [
    meshCondition(reach),
    kubernetesCondition(node.kubernetes.state, kubelet, observed.timeouts),
    evaluateClock(observed.clock),
    ...roles.flatMap(({ conditions = [] }) => conditions),
  ];
  const nowIso = new Date(Math.floor(wallTimeMs / 1000) * 1000).toISOString().replace(".000Z", "Z");
  return evaluated
    .filter((update) => update !== undefined)
    .reduce(
      (conditions, update) => {
        return setCondition(conditions, { ...update, observedGeneration: generation }, nowIso);
      },
      retainedConditions(own, generation),
    );
}

function keptConditions({ name, conditions }: RoleReport): readonly string[] {
  return conditions?.map(({ type }) => type) ?? ROLE_CONDITIONS[name];
}

/** A condition that is not evaluated again keeps its value, with the current generation. */
function retainedConditions(own: readonly Condition[], generation: number): Condition[] {
  return OWN_CONDITIONS.flatMap((type) => findCondition(own, type) ?? []).map((condition) => ({
    ...condition,
    observedGeneration: generation,
  }));
}
