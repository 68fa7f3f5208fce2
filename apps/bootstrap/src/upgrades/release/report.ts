/** Describes rollouts and dry runs for administrators. */
import type { ReleaseReport } from "@cluster-os/api";
import { MAX_CONCURRENT_FETCHES } from "../nodes.ts";
import type { BundleCheck } from "./installer.ts";
import { isIncluded, type ReleaseNode } from "./plan.ts";
import {
  isUpdate,
  type NodeProgress,
  type Release,
  type ReleaseOrder,
  type RolloutState,
  type Update,
} from "./protocol.ts";

/** How often a node may fail to respond in a dry run. */
const MAX_MISSED_POLLS = 5;

type NodeReport = ReleaseReport["nodes"][number];

function nodeReport({ name, role, version, isAlive }: ReleaseNode, rollout?: RolloutState): NodeReport {
  const waiting = rollout?.turn?.node === name ? "upgrading" : isAlive ? "pending" : "offline";
  return { name, role, version, state: rollout?.upgraded.includes(name) ? "upgraded" : waiting };
}

function headOf(release: Release): Pick<ReleaseReport, "kind" | "version"> {
  return isUpdate(release)
    ? { kind: release.apt.driver ? "driver" : "debian" }
    : { version: release.version };
}

export function describeRollout(rollout: RolloutState, nodes: readonly ReleaseNode[]): ReleaseReport {
  const { release, state, what, heldBack } = rollout;
  return {
    ...headOf(release),
    state,
    what,
    startedAt: new Date(Number(release.id)).toISOString(),
    ...(heldBack && { heldBack }),
    nodes: nodes.filter((node) => isIncluded(rollout, node)).map((node) => nodeReport(node, rollout)),
  };
}

export function describeBundle(check: BundleCheck, nodes: readonly ReleaseNode[]): ReleaseReport {
  const effect = check.needsReboot
    ? "would be drained and rebooted, one at a time"
    : "need no reboot; their jobs and pods would keep running";
  return {
    version: check.version,
    state: "planned",
    what: check.isCurrent
      ? "this server has everything in the bundle; nodes that differ would be upgraded"
      : `nodes with the same packages as this server ${effect}`,
    ...(check.heldBack.length > 0 && { heldBack: [...check.heldBack] }),
    nodes: nodes.map((node) => nodeReport(node)),
  };
}

/** Queries the online nodes for what an update would change. `pause` waits between two queries of a node. */
export async function dryRun(
  update: Update,
  nodes: readonly ReleaseNode[],
  driver: { order(node: ReleaseNode, order: ReleaseOrder): Promise<NodeProgress | undefined> },
  pause: () => Promise<void>,
): Promise<ReleaseReport> {
  const release = { ...update, apt: { ...update.apt, isDryRun: true } };
  const order: ReleaseOrder = { action: "prepare", release, holders: [], isDrained: false };
  const query = async (node: ReleaseNode): Promise<NodeProgress> => {
    for (let missed = 0; missed < MAX_MISSED_POLLS; await pause()) {
      const response = await driver.order(node, order);
      if (!response) missed += 1;
      else if (response.state !== "working") return response;
    }
    return { state: "failed", what: "its bootstrap does not respond" };
  };
  const responses = new Map<string, Extract<NodeProgress, { state: "prepared" }>>();
  const failures: string[] = [];
  const queue = nodes.filter(({ isAlive }) => isAlive).values();
  const work = async (): Promise<void> => {
    for (const node of queue) {
      const response = await query(node);
      if (response.state === "prepared") responses.set(node.name, response);
      if (response.state === "failed") failures.push(`${node.name}: ${response.what}`);
      if (failures.length > 0) return;
    }
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_FETCHES }, work));
  const heldBack = [...new Set([...responses.values()].flatMap((response) => response.heldBack ?? []))];
  const reboots = [...responses.values()].filter(({ needsReboot }) => needsReboot).length;
  return {
    ...headOf(update),
    state: failures.length > 0 ? "stopped" : "planned",
    what:
      failures[0] ?? `${reboots === 0 ? "no node" : `${reboots} of the nodes`} would be drained and rebooted`,
    ...(heldBack.length > 0 && { heldBack }),
    nodes: nodes.map((node) => {
      const response = responses.get(node.name);
      return {
        ...nodeReport(node),
        ...(response && { needsReboot: response.needsReboot, changes: response.changes ?? [] }),
      };
    }),
  };
}
