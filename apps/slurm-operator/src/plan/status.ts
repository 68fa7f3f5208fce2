import {
  LOAN_GATE,
  RECOVER_EPOCH_ANNOTATION,
  setCondition,
  SLURM_CLUSTER_NAME,
  type Condition,
  type SlurmClusterCondition,
  type SlurmClusterStatus,
  type SlurmConfig,
  type SlurmKeys,
  type SlurmLease,
} from "@cluster-os/api";
import { evaluateAccounting, type AccountingMode } from "./accounting.ts";
import { withSwitchDrains, type ConfinementPlan } from "./confinement.ts";
import { desiredDrains } from "./drains.ts";
import { lacking } from "./keys.ts";
import { hasSlurm, participatingNodes, type NodeInfo } from "./node-info.ts";
import { planMpiNetwork } from "./mpi-network.ts";
import { agreedReplicas, hasReplicaOf, hasMajority } from "./replicas.ts";

export interface StatusObserved {
  readonly before: SlurmClusterStatus | undefined;
  readonly generation: number;
  readonly nodeInfos: readonly NodeInfo[];
  readonly lease: SlurmLease | undefined;
  readonly isExpired: boolean;
  readonly isLongExpired: boolean;
  readonly config: Pick<SlurmConfig, "hash"> | undefined;
  /** Why the spec could not be rendered. */
  readonly configError: string | undefined;
  readonly keys: SlurmKeys | undefined;
  /** Nodes that lack the newest key and that the rotation no longer waits for. */
  readonly behind: readonly string[];
  readonly accounting?: AccountingMode;
  readonly confinement?: ConfinementPlan | undefined;
  readonly sharing?: SlurmClusterStatus["sharing"];
  readonly storageCaches?: SlurmClusterStatus["storageCaches"];
  readonly isMpiDirect?: boolean;
  readonly nowIso: string;
}

/** Present only while the managed database is expected. */
const ACCOUNTING = "AccountingReady";

interface ConditionResult {
  readonly status: Condition["status"];
  readonly reason: string;
  readonly message: string;
}

const result = (status: ConditionResult["status"], reason: string, message: string): ConditionResult => ({
  status,
  reason,
  message,
});

/** Computes the complete status from the observed state. Preserves the conditions' transition times. */
export function planStatus(observed: StatusObserved): SlurmClusterStatus {
  const { before, generation, nodeInfos, lease, config, keys, nowIso, sharing = before?.sharing } = observed;
  const { storageCaches = before?.storageCaches } = observed;
  const holder = nodeInfos.find(({ name }) => name === lease?.holder);
  const reported = holder?.slurm?.controller;
  const isCurrent = reported?.running === true && reported.epoch === lease?.epoch && !observed.isExpired;
  const { nodes, jobs } = isCurrent ? reported : {};
  const isSameEpoch = before?.activeController?.epoch === lease?.epoch;
  const since = isSameEpoch ? before?.activeController?.since : nowIso;
  const members = participatingNodes(nodeInfos, lease?.holder);
  const drains = desiredDrains(members, nodeInfos, observed.behind);
  return {
    ...(lease && {
      activeController: {
        ...(lease.holder !== undefined && { node: lease.holder }),
        ...(holder?.address !== undefined && { address: holder.address }),
        epoch: lease.epoch,
        ...(since !== undefined && { since }),
      },
      replicas: lease.replicas.map((name) => replicaOf(name, nodeInfos)),
    }),
    ...(nodes && { nodes, nodesText: `${nodes.available}/${nodes.total}` }),
    ...(jobs && { jobs }),
    ...(keys && { keys: keysStatus(keys, members) }),
    ...(config && {
      config: {
        hash: config.hash,
        ...(holder?.slurm?.configHash !== undefined && { appliedHash: holder.slurm.configHash }),
      },
    }),
    ...(sharing && { sharing }),
    ...(sharing === "Pool" && { schedulingGate: LOAN_GATE }),
    ...(storageCaches && { storageCaches }),
    ...(observed.isMpiDirect === true && { mpiNetwork: planMpiNetwork(members) }),
    ...withSwitchDrains(observed.confinement, drains, members),
    conditions: conditionsOf(observed, holder, isCurrent).reduce<Condition[]>(
      (conditions, [type, found]) =>
        found
          ? setCondition(conditions, { type, ...found, observedGeneration: generation }, nowIso)
          : conditions.filter((condition) => condition.type !== type),
      [...(before?.conditions ?? [])],
    ),
    observedGeneration: generation,
  };
}

function replicaOf(name: string, nodeInfos: readonly NodeInfo[]) {
  const node = nodeInfos.find((one) => one.name === name);
  const { epoch, replica } = node?.slurm?.controller ?? {};
  return {
    node: name,
    ...(node?.address !== undefined && { address: node.address }),
    ...(epoch !== undefined && { promised: epoch }),
    ...(replica && { position: replica }),
  };
}

function keysStatus({ current, next, switchAt }: SlurmKeys, nodeInfos: readonly NodeInfo[]) {
  return {
    current: current.generation,
    madeAt: current.madeAt,
    ...(next && { next: next.generation }),
    ...(switchAt !== undefined && { switchAt }),
    nodes: nodeInfos
      .filter(({ slurm }) => slurm?.keyGenerations !== undefined)
      .map(({ name, slurm }) => ({ node: name, ...slurm?.keyGenerations })),
  };
}

function conditionsOf(
  observed: StatusObserved,
  holder: NodeInfo | undefined,
  isCurrent: boolean,
): readonly (readonly [SlurmClusterCondition | typeof ACCOUNTING, ConditionResult | undefined])[] {
  const available = evaluateController(observed, isCurrent);
  const applied = evaluateConfig(observed, holder);
  const nodes = isCurrent ? (holder?.slurm?.controller?.nodes?.available ?? 0) : 0;
  const ready =
    available.status !== "True"
      ? available
      : holder?.slurm?.configHash === undefined
        ? applied
        : nodes > 0
          ? result("True", "TakesJobs", "the controller is running and nodes accept jobs")
          : result("False", "NoNodes", "no node accepts jobs");
  return [
    ["Ready", ready],
    ["ControllerAvailable", available],
    ["StateReplicated", evaluateReplicas(observed)],
    ["FailoverReady", evaluateFailover(observed)],
    ["ConfigApplied", applied],
    ["KeysSynced", evaluateKeys(observed)],
    [ACCOUNTING, evaluateAccounting(observed.accounting, isCurrent ? holder : undefined)],
  ];
}

function evaluateController(
  { nodeInfos, lease, isExpired, isLongExpired }: StatusObserved,
  isCurrent: boolean,
): ConditionResult {
  if (!lease && !nodeInfos.some(hasSlurm))
    return result(
      "False",
      "NotInstalled",
      "no node has cluster-os-slurm; install it on the nodes that should run jobs",
    );
  if (lease === undefined) return result("False", "NoCandidate", "no controller candidate is ready");
  if (isCurrent)
    return result("True", "Running", `slurmctld is running on ${lease.holder}, epoch ${lease.epoch}`);
  const isVacant = lease.holder === undefined || isExpired;
  const expiredHolder = isLongExpired ? undefined : lease.holder;
  const replicas = agreedReplicas(nodeInfos, lease.replicas);
  if (isVacant && !lease.mayFound && !hasMajority(nodeInfos, replicas, expiredHolder))
    return result("False", "NoMajority", recoveryAdvice(replicas, lease));
  if (isVacant) return result("False", "Electing", "the controller is failing over to another node");
  return result("False", "Starting", `slurmctld has not started on ${lease.holder} yet`);
}

function recoveryAdvice(replicas: readonly string[], { epoch }: SlurmLease): string {
  return (
    `more than half of ${replicas.join(", ")} must be reachable, or saved jobs could be lost; bring one of them back or, if they have failed permanently, run: ` +
    `kubectl annotate --overwrite slurmcluster ${SLURM_CLUSTER_NAME} ${RECOVER_EPOCH_ANNOTATION}=${epoch}`
  );
}

/** Returns the replica set, and those of its members that are ready and have a replica from this epoch. */
function replicaCoverage({ nodeInfos, lease }: StatusObserved): Record<"all" | "have", readonly string[]> {
  if (!lease) return { all: [], have: [] };
  const all = agreedReplicas(nodeInfos, lease.replicas);
  const have = all.filter((name) =>
    nodeInfos.some((one) => one.name === name && one.isReady && hasReplicaOf(one, lease.epoch)),
  );
  return { all, have };
}

/** The replicas' epochs do not show that the controller's node has stopped sending them its changes. */
function evaluateStall({ nodeInfos, lease }: StatusObserved): ConditionResult | undefined {
  const holder = nodeInfos.find(({ name }) => name === lease?.holder);
  const controller = holder?.slurm?.controller;
  if (!holder?.isReady || !controller?.running || controller.epoch !== lease?.epoch) return undefined;
  if (controller.replicatedSequence !== undefined) return undefined;
  return result(
    "False",
    "Stalled",
    `${holder.name} does not replicate slurmctld's state, so a failover would lose new jobs; see status.slurm.slurmd.message of its ClusterNode`,
  );
}

function evaluateReplicas(observed: StatusObserved): ConditionResult {
  const { nodeInfos, lease } = observed;
  const { all, have } = replicaCoverage(observed);
  const text = `${have.length} of ${all.length} replicas have the state of this controller epoch`;
  if (have.length * 2 > all.length) return evaluateStall(observed) ?? result("True", "Majority", text);
  const isStuck = lease && !lease.isRecovery && !hasMajority(nodeInfos, all, undefined);
  return result("False", "NoMajority", isStuck ? `${text}; ${recoveryAdvice(all, lease)}` : text);
}

function evaluateFailover(observed: StatusObserved): ConditionResult {
  const { all, have } = replicaCoverage(observed);
  const others = have.filter((name) => name !== observed.lease?.holder);
  if (all.length < 3) {
    return result(
      "False",
      "TooFewReplicas",
      "failover needs three nodes: with two, the remaining node has no majority",
    );
  }
  return others.length * 2 > all.length
    ? (evaluateStall(observed) ?? result("True", "Ready", `${others.join(", ")} could take over`))
    : result(
        "False",
        "Behind",
        `without ${observed.lease?.holder}, ${others.length} of ${all.length} replicas have the state`,
      );
}

function evaluateConfig(
  { config, configError }: StatusObserved,
  holder: NodeInfo | undefined,
): ConditionResult {
  if (configError !== undefined) return result("False", "Invalid", configError);
  const rejected = holder?.slurm?.configRefused;
  if (config === undefined) return result("Unknown", "NotRendered", "there is no configuration yet");
  if (holder?.slurm?.configHash === config.hash)
    return result("True", "Applied", "slurmctld is using the current configuration");
  if (rejected?.hash === config.hash)
    return result(
      "False",
      "Refused",
      `slurmctld rejected the configuration and keeps the previous one: ${rejected.message}`,
    );
  return result("False", "Pending", "slurmctld has not loaded the current configuration yet");
}

function evaluateKeys({ keys, nodeInfos, lease, behind }: StatusObserved): ConditionResult {
  if (keys === undefined) return result("False", "NoKeys", "the keys are missing or unreadable");
  const { current, next, switchAt } = keys;
  if (behind.length > 0) {
    const generation = (next ?? current).generation;
    const message = `these nodes get no jobs until they have key generation ${generation}: ${behind.join(", ")}; see status.slurm of their ClusterNodes`;
    return result("False", "LeftBehind", message);
  }
  const signing = [current.generation, ...(next && switchAt !== undefined ? [next.generation] : [])];
  const missing = lacking(
    participatingNodes(nodeInfos, lease?.holder),
    (found) => found.current !== undefined && signing.includes(found.current),
  );
  if (missing.length > 0) return result("False", "Missing", `${missing.join(", ")} do not have the key`);
  if (next === undefined)
    return result("True", "Synced", `every reachable node has key generation ${current.generation}`);
  return switchAt === undefined
    ? result("True", "Rotating", `distributing key generation ${next.generation}`)
    : result("True", "Rotating", `key generation ${next.generation} becomes active at ${switchAt}`);
}
