import { percentile } from "../latencies.ts";

/** Seconds for the same workload on the node's own disk and on the shared file system. */
export interface Timing {
  readonly localS: number;
  readonly sharedS: number;
}

export interface StorageRun {
  /** Undefined if the run did not boot the cluster. */
  readonly usableS: number | undefined;
  readonly stallS: number;
  readonly memoryMib: number;
  readonly write: Timing;
  readonly read: Timing;
  readonly small: Timing;
}

export const HEADERS = ["measurement", "target", "each run", "median"];

const WORKLOADS = {
  write: "write 256 MiB and flush",
  read: "read it on another node",
  small: "create and flush 500 files of 4 KiB",
} as const;

/** Each ratio is taken within one run, so that the host's load affects both sides alike. */
export function storageRows(runs: readonly StorageRun[]): (readonly string[])[] {
  const row = (name: string, target: string, digits: number, of: (run: StorageRun) => number | undefined) => {
    const values = runs.flatMap((run) => of(run) ?? []);
    if (values.length === 0) return [name, target, "not measured", ""];
    const median = percentile(
      values.toSorted((left, right) => left - right),
      0.5,
    );
    return [name, target, values.map((value) => value.toFixed(digits)).join(", "), median.toFixed(digits)];
  };
  return [
    row("/home usable after all nodes are Ready (s)", "60", 0, ({ usableS }) => usableS),
    row("longest stall after a power cut (s)", "45", 0, ({ stallS }) => stallS),
    row("memory of a storage node (MiB)", "700", 0, ({ memoryMib }) => memoryMib),
    ...(["write", "read", "small"] as const).flatMap((kind) => [
      row(`${WORKLOADS[kind]} (s)`, "", 1, (run) => run[kind].sharedS),
      row(`${WORKLOADS[kind]} (times the local disk)`, "", 1, (run) => run[kind].sharedS / run[kind].localS),
    ]),
  ];
}
