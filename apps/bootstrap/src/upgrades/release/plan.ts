/** The rollout's decisions. */
import type { SlurmNodeStatus } from "@cluster-os/api";
import type { Timeouts } from "@cluster-os/std";
import { areCompatibleVersions } from "../../protocol/version-skew.ts";
import { unreachableServer, type RolloutNode } from "../nodes.ts";
import { isUpdate, type RolloutState } from "./protocol.ts";

export interface ReleaseNode extends RolloutNode {
  /** The types of its ClusterNode's true conditions. */
  readonly conditions: readonly string[];
  readonly hasJobs: boolean;
  /** Whether it has a Kubernetes Node. */
  readonly hasJoined: boolean;
}

const CHECKED_CONDITIONS = ["MeshConnected", "KubernetesReady", "SlurmRegistered", "StorageMounted"];

/** How long a node must stay healthy. It exceeds node-agent's Lease, so that a report of the old agent cannot pass. */
export function settleSeconds(timeouts: Timeouts): number {
  return Math.max(30, timeouts.seconds(20));
}

/** Workers first. The leader is last, because an upgraded leader starts operators whose image only upgraded nodes have. */
export function inUpgradeOrder(nodes: readonly ReleaseNode[], leader: string): readonly ReleaseNode[] {
  const priority = ({ role, name }: ReleaseNode): number => (role === "worker" ? 0 : name === leader ? 2 : 1);
  return nodes.toSorted((left, right) => priority(left) - priority(right) || left.index - right.index);
}

/** Returns why no node may start its upgrade now. */
export function unhealthyNode(nodes: readonly ReleaseNode[]): string | undefined {
  const unready = nodes.find(({ isAlive, conditions }) => isAlive && !conditions.includes("Ready"));
  return unreachableServer(nodes) ?? (unready && `${unready.name} is not Ready`);
}

/** What worked before the installation must work after it. */
export function conditionsToKeep({ conditions }: ReleaseNode): string[] {
  return ["Ready", ...CHECKED_CONDITIONS.filter((type) => conditions.includes(type))];
}

export function failedCondition(node: ReleaseNode, kept: readonly string[]): string | undefined {
  if (!node.isAlive) return "its gossip does not reach the leader";
  const failed = kept.find((type) => !node.conditions.includes(type));
  return failed && `its condition ${failed} is not True`;
}

/** Whether a job runs on the node or could still start there. True while slurmctld does not respond. */
export function mayHaveJobs(slurm: Pick<SlurmNodeStatus, "slurmd" | "view"> | undefined): boolean {
  const states = slurm?.view?.states ?? [];
  if (["ALLOCATED", "MIXED", "COMPLETING"].some((state) => states.includes(state))) return true;
  return (slurm?.slurmd?.state ?? "Stopped") !== "Stopped" && !states.includes("DRAIN");
}

/** Only neighbouring releases can run side by side, and read each other's state after a rollback. */
export function requireNextRelease(installed: string, target: string): void {
  if (areCompatibleVersions(installed, target)) return;
  throw new Error(
    `${installed} is installed, and ${target} skips a release; upgrade by one minor version at a time`,
  );
}

export function stallRejection({ isScheduled }: RolloutState, node: string, reason: string): string {
  const advice = isScheduled
    ? "Run `cluster-os upgrade --debian --yes`, or set spec.debianUpdates.acceptStall,"
    : "Repeat the upgrade with --yes";
  return `${node} needs a reboot, and ${reason}. ${advice} to accept that`;
}

export function isIncluded({ only }: Pick<RolloutState, "only">, { name }: ReleaseNode): boolean {
  return only?.includes(name) ?? true;
}

export function isRunning(rollout: Pick<RolloutState, "state"> | undefined): boolean {
  return rollout?.state === "upgrading" || rollout?.state === "waiting";
}

export function servesLateNodes({ release, includesLateNodes }: RolloutState): boolean {
  return !isUpdate(release) || includesLateNodes === true;
}

/** A finished rollout stays as it is, unless some node would still get it. */
export function cancelled(rollout: RolloutState, nodes: readonly ReleaseNode[]): RolloutState {
  const { state, upgraded } = rollout;
  const isOver =
    state === "done" && (!servesLateNodes(rollout) || nodes.every(({ name }) => upgraded.includes(name)));
  return isOver ? rollout : { ...rollout, state: "none", what: "the upgrade was cancelled" };
}

/** Returns why no other rollout may start. */
export function reasonToReject(rollouts: readonly (RolloutState | undefined)[]): string | undefined {
  const release = rollouts.find(isRunning)?.release;
  if (release) {
    const what = isUpdate(release) ? "a Debian update" : `the upgrade to ${release.version}`;
    return `${what} is in progress; see \`cluster-os upgrade status\`, or end it with \`cluster-os upgrade cancel\``;
  }
  const slot = rollouts.find((rollout) => rollout?.turn)?.turn;
  const advice = "try again when it has rolled back, or revoke it if it is lost";
  return slot && `${slot.node} is not back from the last upgrade; ${advice}`;
}

/**
 * The rollout that the leader advances, so that only one node is ever out. A finished one still serves the `online` nodes that it has
 * not upgraded, and the bundle does so first.
 */
export function rolloutToAdvance(
  bundle: RolloutState | undefined,
  update: RolloutState | undefined,
  online: () => readonly string[],
): RolloutState | undefined {
  const busy = [bundle, update].find((rollout) => rollout?.turn) ?? [bundle, update].find(isRunning);
  const hasLateNode = (rollout: RolloutState | undefined): boolean => {
    if (rollout?.state !== "done" || !servesLateNodes(rollout)) return false;
    const upgraded = new Set(rollout.upgraded);
    return online().some((name) => !upgraded.has(name));
  };
  return busy ?? [bundle, update].find(hasLateNode);
}

/** The rollout that reports describe: the unfinished one, or else the latest. */
export function rolloutToShow(rollouts: readonly (RolloutState | undefined)[]): RolloutState | undefined {
  const latest = rollouts
    .filter((rollout) => rollout !== undefined)
    .sort((left, right) => Number(right.release.id) - Number(left.release.id));
  return latest.find((rollout) => rollout.turn) ?? latest.find(isRunning) ?? latest[0];
}
