import type { Round } from "./schedule.ts";
import { SAMPLE_SIZE } from "./snapshot-invariants.ts";
import type { SnapshotCheck } from "./snapshots.ts";
import type { Writes } from "./tally.ts";

export interface RoundResult {
  readonly round: Round;
  /** Descriptions of the injected faults. */
  readonly faults: readonly string[];
  /** Objects in the Kubernetes API. */
  readonly writes: Writes;
  /** Flushed files in /home. */
  readonly homeWrites: Writes;
  /** Time from reverting the faults until the cluster was healthy; absent if it did not recover. */
  readonly recoveryMs?: number;
  /** The pods replaced during the faults, and those on a loan afterwards, including a new one. Absent unless that check passed. */
  readonly loans?: { readonly replaced: number; readonly verified: number };
  /** What was read after the recovery, and whether the round's snapshot was acknowledged before the faults were reverted. */
  readonly snapshots?: Omit<SnapshotCheck, "violations"> & { readonly isDuringFaults: boolean };
  /** The jobs that were checked: all durable ones so far, and those that completed in this round. */
  readonly jobs?: { readonly durable: number; readonly completed: number };
  /** Violated invariants, or the error that stopped the round. */
  readonly violations: readonly string[];
}

export interface Results {
  readonly rounds: readonly RoundResult[];
  /** The full read of all snapshots; absent after a failed round. */
  readonly finalCheck?: SnapshotCheck;
}

export interface Run extends Results {
  readonly seed: number;
  readonly nodes: number;
  readonly minutes: number;
  readonly commit: string;
  /** Absent for containers. */
  readonly guestDriver?: string;
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;

function total(rounds: readonly RoundResult[], count: (round: RoundResult) => number | undefined): number {
  return rounds.reduce((sum, round) => sum + (count(round) ?? 0), 0);
}

/** The reasons why a run has failed. Without violations, it fails if one of its checks had nothing to check. */
export function failuresOf({ rounds, finalCheck }: Results): readonly string[] {
  const found = [
    ...rounds.map(({ round, violations }) => ({ when: `in round ${round.number}`, violations })),
    { when: "after the last round", violations: finalCheck?.violations ?? [] },
  ].flatMap(({ when, violations }) => (violations.length > 0 ? `${when}, ${violations.join("; ")}` : []));
  if (found.length > 0) return found;
  const checked = {
    "API write": total(rounds, ({ writes }) => writes.acknowledged),
    "write to /home": total(rounds, ({ homeWrites }) => homeWrites.acknowledged),
    loan: total(rounds, ({ loans }) => loans?.verified),
    snapshot: finalCheck?.snapshots ?? 0,
  };
  return Object.entries(checked).flatMap(([what, count]) => (count > 0 ? [] : `no ${what} was checked`));
}

/** Renders the faults, their effects, the amount that was checked and the violations as Markdown. */
export function renderRun(run: Run): string {
  const { seed, nodes, minutes, commit, guestDriver, rounds, finalCheck } = run;
  const writes = (kind: "writes" | "homeWrites"): string =>
    `${total(rounds, (round) => round[kind].acknowledged)} acknowledged, ${total(rounds, (round) => round[kind].failed)} failed`;
  const times = rounds.flatMap(({ recoveryMs }) => recoveryMs ?? []).toSorted((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  const recovery =
    median === undefined
      ? "no round recovered"
      : `median ${seconds(median)}, maximum ${seconds(times.at(-1) ?? 0)}`;
  const taken = rounds.flatMap(({ snapshots }) => snapshots ?? []);
  const fullRead = finalCheck
    ? `compared ${finalCheck.files} files in ${finalCheck.snapshots} snapshots`
    : "did not run";
  return `# Chaos test report

\`make test-chaos SEED=${seed} MINUTES=${minutes} NODES=${nodes}${guestDriver ? ` DRIVER=${guestDriver}` : ""}\` at ${commit}: ${rounds.length} ${rounds.length === 1 ? "round" : "rounds"} on ${nodes} lab nodes.

Each round injects one or two random faults, reverts them, and waits until the cluster has been healthy for 20 s: every ClusterNode is
Ready, etcd has its target number of voters, every node has the shared /home, every file has three replicas, and every SLURM node
accepts jobs. Throughout the run, the test creates an API object every few seconds, and every node writes and flushes a file in /home every 10 s.
About one pod per node runs on a loan of memory. During the faults, the test replaces one of them every 15 s, and requests a snapshot.
The seed determines the faults, but their effects depend on timing.

After each round, the test checks that:

- the cluster ID and the node indexes are unchanged
- every acknowledged API write and every durable SLURM job exists
- on nodes with their own kernel, the jobs that completed just before the faults have their whole result and log
- every flushed file in /home is intact on two nodes, and every node can write to /home
- slurmctld runs on exactly one node
- every retained snapshot exists, with the files that were flushed before its request: all for the newest, the last ${SAMPLE_SIZE} for the others
- each of its pods has one loan, every loan has a pod, no node is overcommitted, and a new pod gets a loan
- the status command named a problem whenever a job or a write to /home had failed for two minutes, times the timeoutScale

## Results

- API writes: ${writes("writes")} (each server rejected the write or did not respond in time).
- Flushed writes to /home: ${writes("homeWrites")} (including those of nodes that were off).
- Jobs: ${rounds.findLast(({ jobs }) => jobs)?.jobs?.durable ?? 0} durable ones and the output of ${total(rounds, ({ jobs }) => jobs?.completed)} completed ones checked.
- Loans: ${total(rounds, ({ loans }) => loans?.verified)} checked, ${rounds.filter(({ loans }) => loans).length} of them for new pods after a recovery. Pods replaced during faults: ${total(rounds, ({ loans }) => loans?.replaced)}.
- Snapshots: ${taken.length} checked, ${taken.filter(({ isDuringFaults }) => isDuringFaults).length} of them acknowledged during faults. The final check ${fullRead}.
- Recovery time after the faults were reverted: ${recovery}.
- Violations: ${failuresOf(run).join(". ") || "none"}.

| Round | Faults | Duration | API writes / failed | Longest API gap | /home writes / failed | Longest /home gap | Recovery time | Pods replaced / loans checked | Snapshot taken | Snapshots / files read |
| ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | --- | ---: |
${rounds.map(renderRow).join("\n")}
`;
}

function renderRow({ round, faults, writes, homeWrites, recoveryMs, loans, snapshots }: RoundResult): string {
  const cells = [
    round.number,
    faults.join("; "),
    `${round.durationS} s`,
    ...[writes, homeWrites].flatMap(({ acknowledged, failed, longestGapMs }) => [
      `${acknowledged} / ${failed}`,
      seconds(longestGapMs),
    ]),
    recoveryMs === undefined ? "not recovered" : seconds(recoveryMs),
    loans ? `${loans.replaced} / ${loans.verified}` : "-",
    ...(snapshots
      ? [
          snapshots.isDuringFaults ? "during faults" : "afterwards",
          `${snapshots.snapshots} / ${snapshots.files}`,
        ]
      : ["-", "-"]),
  ];
  return `| ${cells.join(" | ")} |`;
}
