import {
  durationSeconds,
  STORAGE_REPORT_MAX_AGE_MS,
  type StorageClusterReport,
  type StorageMember,
  type StorageOsdReport,
} from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import type { StorageNode } from "./node.ts";
import type { PlacementInput } from "./placement.ts";
import { actsAsMonitor, isStoring, type PlacementState } from "./state.ts";
import { advanceTimers, hasLastedFor, type Timers } from "./timers.ts";

/** The operator reconciles every few seconds. A longer gap means that it could not reach the API. */
const MAX_GAP_MS = 30_000;
/** On a node that is up, a daemon gets at least this long to start. */
const DAEMON_START_MS = 300_000;

export type Fact = "up" | "up on WiFi" | "down" | "missing" | "osd-down" | "monitor-down";

export interface LeaderReport {
  readonly leader: StorageNode;
  readonly cluster: StorageClusterReport;
  readonly isRecent: boolean;
}

/** The input, and the values derived from it. */
export interface Observations extends PlacementInput {
  readonly timeouts: Timeouts;
  readonly node: (name: string) => StorageNode | undefined;
  /** The newest report on Ceph, if it is recent. */
  readonly report: LeaderReport | undefined;
  /** Whether the condition has been true for `durationMs`. The default is the grace time. */
  readonly hasLasted: (fact: Fact, name: string, durationMs?: number) => boolean;
}

export function observe(input: PlacementInput): Observations {
  const nodes = new Map(input.nodes.map((node) => [node.name, node]));
  const newest = input.state && newestReport(input.state, input.nodes, input.wallTime);
  const report = newest?.isRecent && !input.spec.disabled ? newest : undefined;
  const facts = factsOf(input, nodes, report?.cluster);
  const timeouts = new Timeouts(input.patience);
  const timers: Timers = advanceTimers(input.timers, facts, input.now, timeouts.ms(MAX_GAP_MS));
  const replaceAfterMs = (durationSeconds(input.spec.replaceAfter) ?? Infinity) * 1000;
  const graceMs = (fact: Fact, name: string): number =>
    (fact === "osd-down" || fact === "monitor-down") && nodes.get(name)?.isUp
      ? Math.max(replaceAfterMs, timeouts.ms(DAEMON_START_MS))
      : replaceAfterMs;
  return {
    ...input,
    timeouts,
    timers,
    report,
    node: (name) => nodes.get(name),
    hasLasted: (fact, name, durationMs = graceMs(fact, name)) =>
      hasLastedFor(timers, `${fact} ${name}`, durationMs),
  };
}

/** A former leader that lost power still shows its last report, so the newest one counts. */
export function newestReport(
  state: PlacementState,
  nodes: readonly StorageNode[],
  wallTime: number,
  maxAgeMs: number = STORAGE_REPORT_MAX_AGE_MS,
): LeaderReport | undefined {
  const reports = nodes.flatMap((leader) => {
    const { cluster, fsid, stale } = leader.storage ?? {};
    if (!cluster || fsid !== state.fsid || !actsAsMonitor(state, leader.name)) return [];
    const ageMs = Math.abs(wallTime - Date.parse(cluster.observedAt));
    return [{ leader, cluster, ageMs, isRecent: leader.isUp && !stale && ageMs <= maxAgeMs }];
  });
  return reports.toSorted((left, right) => left.ageMs - right.ageMs)[0];
}

export function osdOf(cluster: StorageClusterReport, member: StorageMember): StorageOsdReport | undefined {
  return cluster.osds.find(({ uuid }) => uuid === member.osd?.uuid);
}

/** A daemon counts as down only while Ceph reports it as down. A missing report proves nothing. */
function factsOf(
  { nodes, state }: PlacementInput,
  known: ReadonlyMap<string, StorageNode>,
  cluster: StorageClusterReport | undefined,
): readonly string[] {
  const named = (fact: Fact, items: readonly { readonly name: string }[]): string[] =>
    items.map(({ name }) => `${fact} ${name}`);
  const liveness = nodes.map(({ name, isUp }) => `${isUp ? "up" : "down"} ${name}`);
  if (!state) return liveness;
  const missing = state.members.filter(({ name }) => !known.has(name));
  if (!cluster) return [...liveness, ...(state.founder === undefined ? [] : named("missing", missing))];
  const isDue = ({ name }: { readonly name: string }): boolean => known.get(name)?.isAwaited !== true;
  const osds = state.members.filter((member) => isStoring(member) && !osdOf(cluster, member)?.up);
  const monitors = state.monitors.filter(({ name }) => !cluster.quorum.includes(name));
  return [
    ...liveness,
    ...named("missing", missing),
    ...named(
      "up on WiFi",
      nodes.filter(({ isUp, hasOnlyWifi }) => isUp && hasOnlyWifi),
    ),
    ...named("osd-down", osds.filter(isDue)),
    ...named("monitor-down", monitors.filter(isDue)),
  ];
}
