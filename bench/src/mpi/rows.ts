import { percentile } from "../latencies.ts";

export interface Sample {
  readonly latencyUs: number;
  readonly gbits: number;
  /** CPU time of both nodes' userspace WireGuard during the job. */
  readonly wireguardS: number;
}

export const HEADERS = [
  "path",
  "latency (µs)",
  "bandwidth (Gbit/s)",
  "latency, bare LAN over this (ratio)",
  "bandwidth, this over bare LAN (ratio)",
  "wireguard-go's CPU time per run (s)",
];

/** Medians of each path. The first path is the bare LAN. */
export function mpiRows(paths: ReadonlyMap<string, readonly Sample[]>): (readonly string[])[] {
  const [bare = []] = paths.values();
  return [...paths].map(([name, samples]) => [
    name,
    median(samples, "latencyUs").toFixed(1),
    median(samples, "gbits").toFixed(2),
    (median(bare, "latencyUs") / median(samples, "latencyUs")).toFixed(2),
    (median(samples, "gbits") / median(bare, "gbits")).toFixed(2),
    median(samples, "wireguardS").toFixed(1),
  ]);
}

function median(samples: readonly Sample[], field: keyof Sample): number {
  return percentile(
    samples.map((sample) => sample[field]).sort((left, right) => left - right),
    0.5,
  );
}
