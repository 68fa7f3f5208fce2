import {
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
import { judgeAccounting, type AccountingMode } from "./accounting.ts";
import { withSwitchDrains, type ConfinementPlan } from "./confinement.ts";
import { desiredDrains } from "./drains.ts";
import { lacking } from "./keys.ts";
import { hasSlurm, takingPart, type Machine } from "./machine.ts";
import { planMpiNetwork } from "./mpi-network.ts";
import { agreedReplicas, hasCopyOf, hasMajority } from "./replicas.ts";

export interface StatusObserved {
  readonly before: SlurmClusterStatus | undefined;
  readonly generation: number;
  readonly machines: readonly Machine[];
  readonly lease: SlurmLease | undefined;
  readonly isSilent: boolean;
  readonly isSilentLong: boolean;
  readonly config: Pick<SlurmConfig, "hash"> | undefined;
  /** Why the spec could not be rendered. */
  readonly configError: string | undefined;
  readonly keys: SlurmKeys | undefined;
  /** Machines that do not have the newest key, and are waited for no longer. */
  readonly behind: readonly string[];
  readonly accounting?: AccountingMode;
  readonly confinement?: ConfinementPlan | undefined;
  readonly isMpiDirect?: boolean;
  readonly nowIso: string;
}

/** Present only while the managed database is expected. */
const ACCOUNTING = "AccountingReady";

interface Verdict {
  readonly status: Condition["status"];
  readonly reason: string;
  readonly message: string;
}

const verdict = (status: Verdict["status"], reason: string, message: string): Verdict => ({
  status,
  reason,
  message,
});

/** The whole status, from what is observed; the times at which conditions changed are kept. */
export function planStatus(observed: StatusObserved): SlurmClusterStatus {
  const { before, generation, machines, lease, config, keys, nowIso } = observed;
  const holder = machines.find(({ name }) => name === lease?.holder);
  const told = holder?.slurm?.controller;
  const isCurrent = told?.running === true && told.epoch === lease?.epoch && !observed.isSilent;
  const { nodes, jobs } = isCurrent ? told : {};
  const isSameEpoch = before?.activeController?.epoch === lease?.epoch;
  const since = isSameEpoch ? before?.activeController?.since : nowIso;
  const parts = takingPart(machines, lease?.holder);
  const drains = desiredDrains(parts, machines, observed.behind);
  return {
    ...(lease && {
      activeController: {
        ...(lease.holder !== undefined && { node: lease.holder }),
        ...(holder?.address !== undefined && { address: holder.address }),
        epoch: lease.epoch,
        ...(since !== undefined && { since }),
      },
      replicas: lease.replicas.map((name) => replicaOf(name, machines)),
    }),
    ...(nodes && { nodes, nodesText: `${nodes.available}/${nodes.total}` }),
    ...(jobs && { jobs }),
    ...(keys && { keys: keysStatus(keys, parts) }),
    ...(config && {
      config: {
        hash: config.hash,
        ...(holder?.slurm?.configHash !== undefined && { appliedHash: holder.slurm.configHash }),
      },
    }),
    ...(observed.isMpiDirect === true && { mpiNetwork: planMpiNetwork(parts) }),
    ...withSwitchDrains(observed.confinement, drains, parts),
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

function replicaOf(name: string, machines: readonly Machine[]) {
  const machine = machines.find((one) => one.name === name);
  const { epoch, replica } = machine?.slurm?.controller ?? {};
  return {
    node: name,
    ...(machine?.address !== undefined && { address: machine.address }),
    ...(epoch !== undefined && { promised: epoch }),
    ...(replica && { position: replica }),
  };
}

function keysStatus({ current, next, switchAt }: SlurmKeys, machines: readonly Machine[]) {
  return {
    current: current.generation,
    madeAt: current.madeAt,
    ...(next && { next: next.generation }),
    ...(switchAt !== undefined && { switchAt }),
    nodes: machines
      .filter(({ slurm }) => slurm?.keyGenerations !== undefined)
      .map(({ name, slurm }) => ({ node: name, ...slurm?.keyGenerations })),
  };
}

function conditionsOf(
  observed: StatusObserved,
  holder: Machine | undefined,
  isCurrent: boolean,
): readonly (readonly [SlurmClusterCondition | typeof ACCOUNTING, Verdict | undefined])[] {
  const available = judgeController(observed, isCurrent);
  const applied = judgeConfig(observed, holder);
  const nodes = isCurrent ? (holder?.slurm?.controller?.nodes?.available ?? 0) : 0;
  const ready =
    available.status !== "True"
      ? available
      : holder?.slurm?.configHash === undefined
        ? applied
        : nodes > 0
          ? verdict("True", "TakesJobs", "the controller is running and nodes accept jobs")
          : verdict("False", "NoNodes", "no node accepts jobs");
  return [
    ["Ready", ready],
    ["ControllerAvailable", available],
    ["StateReplicated", judgeReplicas(observed)],
    ["FailoverReady", judgeFailover(observed)],
    ["ConfigApplied", applied],
    ["KeysSynced", judgeKeys(observed)],
    [ACCOUNTING, judgeAccounting(observed.accounting, isCurrent ? holder : undefined)],
  ];
}

function judgeController(
  { machines, lease, isSilent, isSilentLong }: StatusObserved,
  isCurrent: boolean,
): Verdict {
  if (!lease && !machines.some(hasSlurm))
    return verdict(
      "False",
      "NotInstalled",
      "no node has cluster-os-slurm; install it on the nodes that should run jobs",
    );
  if (lease === undefined) return verdict("False", "NoCandidate", "no controller candidate is ready");
  if (isCurrent)
    return verdict("True", "Running", `slurmctld is running on ${lease.holder}, epoch ${lease.epoch}`);
  const isLost = lease.holder === undefined || isSilent;
  const silent = isSilentLong ? undefined : lease.holder;
  const replicas = agreedReplicas(machines, lease.replicas);
  if (isLost && !lease.mayFound && !hasMajority(machines, replicas, silent))
    return verdict("False", "NoMajority", waysOut(replicas, lease));
  if (isLost) return verdict("False", "Electing", "the controller is failing over to another node");
  return verdict("False", "Starting", `slurmctld has not started on ${lease.holder} yet`);
}

function waysOut(replicas: readonly string[], { epoch }: SlurmLease): string {
  return (
    `more than half of ${replicas.join(", ")} must be reachable, or saved jobs could be lost; bring one of them back or, if they have failed permanently, run: ` +
    `kubectl annotate --overwrite slurmcluster ${SLURM_CLUSTER_NAME} ${RECOVER_EPOCH_ANNOTATION}=${epoch}`
  );
}

/** The replicas, and those of them that answer with a copy of this epoch. */
function copies({ machines, lease }: StatusObserved): Record<"all" | "have", readonly string[]> {
  if (!lease) return { all: [], have: [] };
  const all = agreedReplicas(machines, lease.replicas);
  const have = all.filter((name) =>
    machines.some((one) => one.name === name && one.isReady && hasCopyOf(one, lease.epoch)),
  );
  return { all, have };
}

/** The replicas' epochs do not show that the controller's node has stopped sending them its changes. */
function judgeStall({ machines, lease }: StatusObserved): Verdict | undefined {
  const holder = machines.find(({ name }) => name === lease?.holder);
  const controller = holder?.slurm?.controller;
  if (!holder?.isReady || !controller?.running || controller.epoch !== lease?.epoch) return undefined;
  if (controller.replicatedSequence !== undefined) return undefined;
  return verdict(
    "False",
    "Stalled",
    `${holder.name} does not replicate slurmctld's state, so a failover would lose new jobs; see status.slurm.slurmd.message of its ClusterNode`,
  );
}

function judgeReplicas(observed: StatusObserved): Verdict {
  const { machines, lease } = observed;
  const { all, have } = copies(observed);
  const text = `${have.length} of ${all.length} replicas have the state of this controller epoch`;
  if (have.length * 2 > all.length) return judgeStall(observed) ?? verdict("True", "Majority", text);
  const isStuck = lease && !lease.isRecovery && !hasMajority(machines, all, undefined);
  return verdict("False", "NoMajority", isStuck ? `${text}; ${waysOut(all, lease)}` : text);
}

function judgeFailover(observed: StatusObserved): Verdict {
  const { all, have } = copies(observed);
  const others = have.filter((name) => name !== observed.lease?.holder);
  if (all.length < 3) {
    return verdict(
      "False",
      "TooFewReplicas",
      "failover needs three nodes: with two, the remaining node has no majority",
    );
  }
  return others.length * 2 > all.length
    ? (judgeStall(observed) ?? verdict("True", "Ready", `${others.join(", ")} could take over`))
    : verdict(
        "False",
        "Behind",
        `without ${observed.lease?.holder}, ${others.length} of ${all.length} replicas have the state`,
      );
}

function judgeConfig({ config, configError }: StatusObserved, holder: Machine | undefined): Verdict {
  if (configError !== undefined) return verdict("False", "Invalid", configError);
  const refused = holder?.slurm?.configRefused;
  if (config === undefined) return verdict("Unknown", "NotRendered", "there is no configuration yet");
  if (holder?.slurm?.configHash === config.hash)
    return verdict("True", "Applied", "slurmctld is using the current configuration");
  if (refused?.hash === config.hash)
    return verdict(
      "False",
      "Refused",
      `slurmctld rejected the configuration and keeps the previous one: ${refused.message}`,
    );
  return verdict("False", "Pending", "slurmctld has not loaded the current configuration yet");
}

function judgeKeys({ keys, machines, lease, behind }: StatusObserved): Verdict {
  if (keys === undefined) return verdict("False", "NoKeys", "the keys are missing or unreadable");
  const { current, next, switchAt } = keys;
  if (behind.length > 0) {
    const generation = (next ?? current).generation;
    const message = `these nodes get no jobs until they have key generation ${generation}: ${behind.join(", ")}; see status.slurm of their ClusterNodes`;
    return verdict("False", "LeftBehind", message);
  }
  const signing = [current.generation, ...(next && switchAt !== undefined ? [next.generation] : [])];
  const missing = lacking(
    takingPart(machines, lease?.holder),
    (found) => found.current !== undefined && signing.includes(found.current),
  );
  if (missing.length > 0) return verdict("False", "Missing", `${missing.join(", ")} do not have the key`);
  if (next === undefined)
    return verdict("True", "Synced", `every reachable node has key generation ${current.generation}`);
  return switchAt === undefined
    ? verdict("True", "Rotating", `distributing key generation ${next.generation}`)
    : verdict("True", "Rotating", `key generation ${next.generation} becomes active at ${switchAt}`);
}
