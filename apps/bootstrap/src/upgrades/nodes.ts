/** The decisions that every node-by-node rollout shares. */
import type { UpgradeReport } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";

/** How many nodes fetch their packages at the same time. */
export const MAX_CONCURRENT_FETCHES = 4;
const MAX_HOLDERS = 64;

export interface RolloutNode {
  readonly nodeId: NodeId;
  readonly name: string;
  /** Its index in the roster. Lower indexes are upgraded first. */
  readonly index: number;
  readonly role: "server" | "worker";
  /** Whether it is alive or only suspect. A suspect node continues its upgrade. */
  readonly isAlive: boolean;
  /** The version that it reports; empty if it has never reported. */
  readonly version: string;
}

export type Status = Pick<UpgradeReport, "state" | "what">;
export const upgrading = (what: string): Status => ({ state: "upgrading", what });
export const waiting = (what: string): Status => ({ state: "waiting", what });
export const stopped = (what: string): Status => ({ state: "stopped", what });

/** The names of the nodes from which an order lets a node fetch a file, starting with the server that received it. */
export function holdersOf(from: string, others: readonly RolloutNode[]): string[] {
  return [...new Set([from, ...others.map(({ name }) => name)])].slice(0, MAX_HOLDERS);
}

/** Names a few nodes in a message: "a, b, c and 2 more". */
export function describeNodes(names: readonly string[]): string {
  return names.slice(0, 3).join(", ") + (names.length > 3 ? ` and ${names.length - 3} more` : "");
}

export function describePause(pause: string | undefined): string | undefined {
  return pause === undefined ? undefined : `autopilot is paused: ${pause}`;
}

/** An offline worker does not block the others. */
export function unreachableServer(nodes: readonly RolloutNode[]): string | undefined {
  const offline = nodes.find(({ role, isAlive }) => role === "server" && !isAlive);
  return offline && `the server ${offline.name} is unreachable`;
}
