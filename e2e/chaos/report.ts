import type { Round } from "./schedule.ts";
import type { Writes } from "./tally.ts";

export interface PlayedRound {
  readonly round: Round;
  /** What was done, in words. */
  readonly faults: readonly string[];
  /** Objects in the Kubernetes API. */
  readonly writes: Writes;
  /** Flushed files in /home. */
  readonly homeWrites: Writes;
  /** From the end of the faults until everything was well again, in milliseconds; absent if it was not in time. */
  readonly wellAfterMs?: number;
  /** What was not kept, or what was still wrong. */
  readonly violations: readonly string[];
}

export interface Run {
  readonly seed: number;
  readonly machines: number;
  readonly minutes: number;
  readonly commit: string;
  readonly rounds: readonly PlayedRound[];
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;

/** The run as a page: what was done to the machines, what users would have noticed, and what was lost. */
export function renderRun({ seed, machines, minutes, commit, rounds }: Run): string {
  const violated = rounds.filter(({ violations }) => violations.length > 0);
  const total = (kind: "writes" | "homeWrites", count: "acknowledged" | "refused"): number =>
    rounds.reduce((sum, round) => sum + round[kind][count], 0);
  const times = rounds.flatMap(({ wellAfterMs }) => wellAfterMs ?? []).toSorted((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  const rows = rounds.map(({ round, faults, writes, homeWrites, wellAfterMs }) =>
    [
      round.number,
      faults.join("; "),
      `${round.heldS} s`,
      ...[writes, homeWrites].flatMap(({ acknowledged, refused, longestGapMs }) => [
        `${acknowledged} / ${refused}`,
        seconds(longestGapMs),
      ]),
      wellAfterMs === undefined ? "not in time" : seconds(wellAfterMs),
    ].join(" | "),
  );
  return `# Faults drawn by chance

\`make test-chaos SEED=${seed} MINUTES=${minutes} NODES=${machines}\` at ${commit}: ${rounds.length} rounds on ${machines} lab machines. Each
round draws one or two faults, holds them, ends them, and waits until every ClusterNode is Ready, etcd has the voters it is to have,
every node has /home, every file has three copies, and every SLURM node takes jobs, for 20 s at a stretch. Meanwhile an object a second
is created through whichever server takes it, and every node writes and flushes files in /home, 5 s apart. The same seed draws the
same faults; what comes of them differs with the machines' speed.

- Acknowledged writes: ${total("writes", "acknowledged")}; refused, or not answered within 4 s on any server: ${total("writes", "refused")}.
- Flushed writes to /home: ${total("homeWrites", "acknowledged")}; failed, or their node was off: ${total("homeWrites", "refused")}.
- All well again after the end of the faults: ${median === undefined ? "never" : `median ${seconds(median)}, longest ${seconds(times.at(-1) ?? 0)}`}.
- Not kept: ${violated.length === 0 ? "nothing" : violated.map(({ round, violations }) => `in round ${round.number}, ${violations.join("; ")}`).join(". ")}. Looked at after each round: the cluster's ID, every node's index, every acknowledged
  write, every flushed file in /home as two nodes read it, that every node writes to /home again, every SLURM job submitted at a round's begin, and that one slurmctld runs.

| round | faults | held | writes / refused | longest without a write | files in /home / failed | longest without a file | all well after |
| ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: |
${rows.map((row) => `| ${row} |`).join("\n")}
`;
}
