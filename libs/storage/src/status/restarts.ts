/** Chooses the next daemon to restart after Ceph's packages were upgraded. It follows from the nodes' reports, so it needs no stored state. */
import {
  mayStop,
  type DaemonRestart,
  type ObservedCondition,
  type SharedFilesystemStatus,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { UPGRADE_ORDER } from "../ceph/upgrade.ts";
import type { StorageNode } from "../placement/node.ts";
import { listNames } from "../placement/placement.ts";
import { actsAsMonitor, type PlacementState } from "../placement/state.ts";

export interface RestartsObserved {
  readonly state: PlacementState;
  readonly nodes: readonly StorageNode[];
  /** The status that is being written, without its conditions. */
  readonly status: SharedFilesystemStatus;
  /** The reason, if an administrator has paused autopilot. */
  readonly pause?: string | undefined;
  readonly wallTime: number;
}

export interface RestartSlot extends DaemonRestart {
  readonly node: string;
}

export interface RestartPlan {
  readonly slot?: RestartSlot;
  /** The condition DaemonsCurrent. */
  readonly condition: Pick<ObservedCondition, "status" | "reason" | "message">;
}

const CURRENT: RestartPlan = {
  condition: { status: "True", reason: "Current", message: "no daemon is waiting for a restart" },
};

const UNKNOWN: RestartPlan = {
  condition: { status: "Unknown", reason: "NoReport", message: "not every storage node reports its daemons" },
};

function pending(reason: "Restarting" | "Waiting" | "Paused" | "Stuck", message: string): RestartPlan {
  return { condition: { status: "False", reason, message } };
}

function isReporting(node: StorageNode | undefined): boolean {
  return node?.isUp === true && node.storage?.stale !== true;
}

export function planRestarts({ state, nodes, status, pause, wallTime }: RestartsObserved): RestartPlan {
  const servers = state.members
    .filter(
      (member) =>
        actsAsMonitor(state, member.name) ||
        (member.osd !== undefined && (member.state === "active" || member.state === "leaving")),
    )
    .map(({ name }) => {
      const node = nodes.find((other) => other.name === name);
      return { name, node, ceph: isReporting(node) ? node?.storage?.ceph : undefined };
    });

  // Placement replaces a daemon that stays down. Its node still counts here, or a bad package would break one node after another.
  for (const { name, storage } of nodes.filter(isReporting)) {
    const { restarted, waitingFor = "it is not back" } = storage?.ceph ?? {};
    if (restarted === undefined) continue;
    if (!restarted.overdue) return pending("Restarting", `restarting ${restarted.unit} on ${name}`);
    return pending(
      "Stuck",
      `the restarts have stopped after ${restarted.unit} on ${name}: ${waitingFor}. Run \`journalctl -u ${restarted.unit}\` there`,
    );
  }

  const [next] = servers
    .flatMap(({ name, ceph }) => (ceph?.outdated ?? []).map((daemon) => ({ ...daemon, name, ceph })))
    .sort(
      (left, right) =>
        UPGRADE_ORDER.indexOf(left.type) - UPGRADE_ORDER.indexOf(right.type) ||
        Number(left.active ?? false) - Number(right.active ?? false) ||
        compareText(left.name, right.name) ||
        compareText(left.unit, right.unit),
    );
  if (next === undefined) return servers.every(({ ceph }) => ceph !== undefined) ? CURRENT : UNKNOWN;

  const wait = (cause: string): RestartPlan =>
    pending("Waiting", `Ceph's daemons wait to restart with the installed version: ${cause}`);
  if (pause !== undefined)
    return pending("Paused", "Ceph's daemons wait to restart: autopilot is paused; run `cluster-os resume`");
  const absent = servers.filter(({ node }) => !isReporting(node));
  if (absent.length > 0)
    return wait(`these storage nodes are down or not reporting: ${listNames(absent)}; bring them back`);
  const unreported = servers.filter(({ ceph }) => ceph === undefined);
  if (unreported.length > 0)
    return wait(
      `these nodes do not report their version: ${listNames(unreported)}; upgrade Cluster-OS on them`,
    );
  const installed = next.ceph?.installed;
  if (installed === undefined || servers.some(({ ceph }) => ceph?.installed !== installed)) {
    const versions = [...Map.groupBy(servers, ({ ceph }) => ceph?.installed ?? "an incomplete installation")];
    const text = versions.map(([version, some]) => `${version} on ${listNames(some)}`).join("; ");
    return wait(`the nodes have ${text}. Let \`cluster-os upgrade --debian\` finish, or run it`);
  }
  const drained = servers.filter(({ node }) => node?.isDrained);
  if (drained.length > 0)
    return wait(`these storage nodes are drained: ${listNames(drained)}; run \`cluster-os uncordon\``);
  // With fewer than three nodes the result is "confirm". A short stall is better than never getting a security fix.
  const { verdict, reason } = mayStop({ status }, next.name, wallTime);
  if (verdict === "wait") return wait(reason);

  const lack = next.ceph?.waitingFor;
  return {
    ...(lack === undefined ? pending("Restarting", `restarting ${next.unit} on ${next.name}`) : wait(lack)),
    slot: { node: next.name, unit: next.unit, installed },
  };
}
