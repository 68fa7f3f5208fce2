import { percentile } from "../latencies.ts";
import type { Recovery } from "./failures.ts";

/** The results for one kind of cluster. */
export interface Measured {
  readonly subject: string;
  /** Seconds from power-on until all nodes of a new cluster are Ready. */
  readonly upS: readonly number[];
  readonly losses: readonly Recovery[];
  /** Milliseconds from power-on until all nodes of an existing cluster are Ready. */
  readonly cyclesMs: readonly number[];
}

/** Returns one row per metric and cluster: the number of runs, and the median and maximum in seconds. */
export function controlPlaneRows(
  measured: readonly Measured[],
  sizes: { readonly servers: number; readonly cycled: number; readonly graceS: number },
): readonly (readonly string[])[] {
  const metrics: readonly (readonly [string, (of: Measured) => readonly (number | undefined)[]])[] = [
    [`power-on to ${sizes.servers} servers Ready`, ({ upS }) => upS.map((s) => s * 1000)],
    [
      "server failure: longest gap between writes",
      ({ losses }) => losses.map(({ writeGapMs }) => writeGapMs),
    ],
    [
      "server failure: new kube-controller-manager leader",
      ({ losses }) => losses.map((l) => l.controllersMs),
    ],
    ["server failure: new clusternode-operator leader", ({ losses }) => losses.map((l) => l.operatorMs)],
    [
      `server failure: etcd voter replaced (includes the grace period of ${sizes.graceS} s)`,
      ({ losses }) => losses.map(({ votersMs }) => votersMs),
    ],
    [`power cycle of all ${sizes.cycled} nodes: power-on to all Ready`, ({ cyclesMs }) => cyclesMs],
  ];
  return metrics.flatMap(([what, of]) =>
    measured.map((one) => {
      const sorted = of(one)
        .filter((ms) => ms !== undefined)
        .toSorted((left, right) => left - right);
      const cell = (share: number): string =>
        sorted.length === 0 ? "" : (percentile(sorted, share) / 1000).toFixed(1);
      return [what, one.subject, String(sorted.length), cell(0.5), cell(1)];
    }),
  );
}
