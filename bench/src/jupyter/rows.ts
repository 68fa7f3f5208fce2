import { percentile } from "../latencies.ts";

/** Seconds until the first cell has run, through the hub and without it. */
export interface Timing {
  readonly hubS: number;
  readonly directS: number;
}

export interface JupyterRun {
  readonly pod: Timing;
  readonly job: Timing;
  readonly memoryMib: number;
}

export const HEADERS = ["measurement", "target", "each run", "median"];

const DIRECT = { pod: "kubectl run", job: "sbatch" } as const;

/** Each ratio is taken within one run, so that the host's load affects both sides alike. */
export function jupyterRows(runs: readonly JupyterRun[]): (readonly string[])[] {
  const row = (
    name: string,
    target: string,
    digits: number,
    of: (run: JupyterRun) => number,
  ): readonly string[] => {
    const values = runs.map(of);
    const sorted = values.toSorted((left, right) => left - right);
    return [
      name,
      target,
      values.map((value) => value.toFixed(digits)).join(", "),
      percentile(sorted, 0.5).toFixed(digits),
    ];
  };
  return [
    ...(["pod", "job"] as const).flatMap((kind) => [
      row(`first cell in a ${kind}, through the hub (s)`, "", 1, (run) => run[kind].hubS),
      row(`first cell in a ${kind}, with ${DIRECT[kind]} (s)`, "", 1, (run) => run[kind].directS),
      row(
        `first cell in a ${kind} (times ${DIRECT[kind]})`,
        "1.1",
        2,
        (run) => run[kind].hubS / run[kind].directS,
      ),
    ]),
    row("memory of hub and proxy (MiB)", "400", 0, ({ memoryMib }) => memoryMib),
  ];
}
