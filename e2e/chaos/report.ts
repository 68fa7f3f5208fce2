import type { Round } from "./schedule.ts";
import type { Writes } from "./tally.ts";

export interface RoundResult {
  readonly round: Round;
  /** Descriptions of the injected faults. */
  readonly faults: readonly string[];
  /** Objects in the Kubernetes API. */
  readonly writes: Writes;
  /** Flushed files in /home. */
  readonly homeWrites: Writes;
  /** Time from the end of the faults until the cluster was healthy; absent if it did not recover. */
  readonly recoveryMs?: number;
  /** Violated invariants, or the error that ended the round. */
  readonly violations: readonly string[];
}

export interface Run {
  readonly seed: number;
  readonly machines: number;
  readonly minutes: number;
  readonly commit: string;
  readonly rounds: readonly RoundResult[];
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;

/** Renders the faults, their effect on writes and the violations as Markdown. */
export function renderRun({ seed, machines, minutes, commit, rounds }: Run): string {
  const violated = rounds.filter(({ violations }) => violations.length > 0);
  const total = (kind: "writes" | "homeWrites", count: "acknowledged" | "refused"): number =>
    rounds.reduce((sum, round) => sum + round[kind][count], 0);
  const times = rounds.flatMap(({ recoveryMs }) => recoveryMs ?? []).toSorted((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  const rows = rounds.map(({ round, faults, writes, homeWrites, recoveryMs }) =>
    [
      round.number,
      faults.join("; "),
      `${round.heldS} s`,
      ...[writes, homeWrites].flatMap(({ acknowledged, refused, longestGapMs }) => [
        `${acknowledged} / ${refused}`,
        seconds(longestGapMs),
      ]),
      recoveryMs === undefined ? "not recovered" : seconds(recoveryMs),
    ].join(" | "),
  );
  const recovery =
    median === undefined
      ? "no round recovered"
      : `median ${seconds(median)}, maximum ${seconds(times.at(-1) ?? 0)}`;
  const found = violated.map(({ round, violations }) => `in round ${round.number}, ${violations.join("; ")}`);
  return `# Chaos test report

\`make test-chaos SEED=${seed} MINUTES=${minutes} NODES=${machines}\` at ${commit}: ${rounds.length} ${rounds.length === 1 ? "round" : "rounds"} on ${machines} lab machines.

Each round injects one or two random faults, ends them, and waits until the cluster has been healthy for 20 s: every ClusterNode is
Ready, etcd has its target number of voters, every node has the shared /home, every file has three copies, and every SLURM node is idle.
Throughout the run, the test creates one API object per second, and every node writes and flushes a file in /home every 5 s. The seed
determines the faults, but their effects depend on timing.

After each round, the test checks that:

- the cluster ID and the node indexes are unchanged
- every acknowledged API write and every submitted SLURM job exists
- every flushed file in /home is intact on two nodes, and every node can write to /home
- slurmctld runs on exactly one node

## Results

- API writes: ${total("writes", "acknowledged")} acknowledged, ${total("writes", "refused")} failed (each server rejected the write or did not respond within 4 s).
- Flushed writes to /home: ${total("homeWrites", "acknowledged")} acknowledged, ${total("homeWrites", "refused")} failed (including those of nodes that were off).
- Recovery time after the faults ended: ${recovery}.
- Violations: ${found.join(". ") || "none"}.

| Round | Faults | Duration | API writes / failed | Longest API gap | /home writes / failed | Longest /home gap | Recovery time |
| ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: |
${rows.map((row) => `| ${row} |`).join("\n")}
`;
}
