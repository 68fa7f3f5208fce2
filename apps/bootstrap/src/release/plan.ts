/** The rollout's decisions. */
import type { SlurmNodeStatus } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import type { Timeouts } from "@cluster-os/std";
import { areCompatibleVersions } from "../protocol/version-skew.ts";

export interface ReleaseNode {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly role: "server" | "worker";
  readonly index: number;
  readonly isAlive: boolean;
  readonly version: string;
  /** The types of its ClusterNode's true conditions. */
  readonly conditions: readonly string[];
  readonly hasJobs: boolean;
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

/** Returns why no node may start its upgrade now. An offline worker does not block the others. */
export function unhealthyNode(nodes: readonly ReleaseNode[]): string | undefined {
  const offline = nodes.find(({ role, isAlive }) => role === "server" && !isAlive);
  if (offline) return `the server ${offline.name} is unreachable`;
  const unready = nodes.find(({ isAlive, conditions }) => isAlive && !conditions.includes("Ready"));
  return unready && `${unready.name} is not Ready`;
}

/** What worked before the installation must work after it. */
export function conditionsToKeep({ conditions }: ReleaseNode): string[] {
  return ["Ready", ...CHECKED_CONDITIONS.filter((type) => conditions.includes(type))];
}

export function lostCondition(node: ReleaseNode, kept: readonly string[]): string | undefined {
  if (!node.isAlive) return "its gossip does not reach the leader";
  const lost = kept.find((type) => !node.conditions.includes(type));
  return lost && `its condition ${lost} is not True`;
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

export function stallRejection(node: string, reason: string): string {
  return `${node} needs a reboot, and ${reason}. Repeat the upgrade with --yes to accept that`;
}
