import type { Moment, RecordedRun, RecordedNode } from "@cluster-os/simulator";

/** An action on a node's etcd process, or a move of the node to another network partition. */
export type Action =
  | { readonly kind: "kill" | "start" | "stop" | "freeze" | "thaw"; readonly rank: number }
  | { readonly kind: "move"; readonly rank: number; readonly group: number };

/** Returns the actions that take the nodes from one moment to the next, after the etcd membership changes. */
export function actionsBetween(before: Moment, after: Moment): readonly Action[] {
  return after.machines.flatMap((node, at) => {
    const was = before.machines[at] as RecordedNode;
    return actionsOf(at + 1, was, node);
  });
}

function actionsOf(rank: number, was: RecordedNode, is: RecordedNode): readonly Action[] {
  const actions: Action[] = [];
  const [ran, runs] = [isRunning(was), isRunning(is)];
  const [wasFrozen, isFrozen] = [ran && was.power === "stalled", runs && is.power === "stalled"];
  if (is.group !== was.group) actions.push({ kind: "move", rank, group: is.group });
  if (ran && !runs) actions.push({ kind: is.power === "off" ? "kill" : "stop", rank });
  if (!ran && runs) actions.push({ kind: "start", rank });
  if (wasFrozen && runs && !isFrozen) actions.push({ kind: "thaw", rank });
  if (isFrozen && !wasFrozen) actions.push({ kind: "freeze", rank });
  return actions;
}

/** Returns whether the node has an etcd process, frozen or not. */
export function isRunning({ power, hasMember }: RecordedNode): boolean {
  return power !== "off" && hasMember;
}

/** The kinds of events that a replayed simulation run can contain. */
export const KINDS = [
  "kill",
  "start",
  "stop",
  "freeze",
  "thaw",
  "move",
  "announce",
  "promote",
  "remove",
  "start with data kept",
  "join with data wiped",
  "burn",
  "a voter without a majority",
] as const;
export type Kind = (typeof KINDS)[number];

/** Counts each kind of event in a simulation run. */
export function coverageOf({ moments }: Pick<RecordedRun, "moments">): Readonly<Record<Kind, number>> {
  const counts = Object.fromEntries(KINDS.map((kind) => [kind, 0])) as Record<Kind, number>;
  const hadData = new Set(ranksRunning(moments[0]));
  for (const [at, moment] of moments.entries()) {
    for (const { kind, rank } of moment.changes) {
      counts[kind] += 1;
      if (kind === "announce" && hadData.has(rank)) counts["join with data wiped"] += 1;
    }
    const before = moments[at - 1];
    for (const { kind, rank } of before ? actionsBetween(before, moment) : []) {
      counts[kind] += 1;
      if (kind === "start" && before?.machines[rank - 1]?.hasMember) counts["start with data kept"] += 1;
    }
    for (const rank of ranksRunning(moment)) hadData.add(rank);
    if (votersOf(moment).some(lacksQuorum)) counts["a voter without a majority"] += 1;
  }
  counts.burn = moments.at(-1)?.machines.filter(({ power }) => power === "off").length ?? 0;
  return counts;
}

/** Returns whether the node has a running member without a quorum, which must not acknowledge writes. */
export function lacksQuorum({ power, hasMember, isServed }: RecordedNode): boolean {
  return power === "on" && hasMember && !isServed;
}

function votersOf({ members, machines }: Moment): readonly RecordedNode[] {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return voters.map(({ rank }) => machines[rank - 1] as RecordedNode);
}

function ranksRunning(moment: Moment | undefined): readonly number[] {
  return (moment?.machines ?? []).flatMap((node, at) => (isRunning(node) ? [at + 1] : []));
}
