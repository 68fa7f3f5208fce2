import { percentile } from "../latencies.ts";
import type { NodeMemory } from "./memory.ts";

/** Seconds from power-on until all nodes are Ready, for two clusters that booted one after the other. */
export interface BootTiming {
  readonly withoutS: number;
  readonly withS: number;
}

export const MEMORY_HEADERS = [
  "machine",
  "measure",
  "NetworkPolicy (MiB)",
  "metrics-server (MiB)",
  "API on the LAN (MiB)",
  "total (MiB)",
  "target (MiB)",
];

export const BOOT_HEADERS = ["measurement", "target", "each run", "median"];

export function memoryRows(nodes: readonly NodeMemory[]): (readonly string[])[] {
  return nodes.flatMap(({ machine, policies, metrics, api }) =>
    (["pssMib", "rssMib"] as const).map((measure) => {
      const parts = [policies, metrics, api].map((usage) => usage[measure]);
      const cells = [...parts, parts.reduce((sum, mib) => sum + mib)].map((mib) => mib.toFixed(0));
      return [machine, measure === "pssMib" ? "PSS" : "RSS", ...cells, "150"];
    }),
  );
}

/** Each ratio is taken within one run, so that the host's load affects both sides alike. */
export function bootRows(runs: readonly BootTiming[]): (readonly string[])[] {
  const row = (name: string, target: string, digits: number, of: (run: BootTiming) => number) => {
    const values = runs.map(of);
    const sorted = values.toSorted((left, right) => left - right);
    const cells = values.map((value) => value.toFixed(digits));
    return [name, target, cells.join(", "), percentile(sorted, 0.5).toFixed(digits)];
  };
  return [
    row("power-on to Ready, without the add-ons (s)", "", 0, ({ withoutS }) => withoutS),
    row("power-on to Ready, with them (s)", "", 0, ({ withS }) => withS),
    row("power-on to Ready (times the time without them)", "1.10", 2, (run) => run.withS / run.withoutS),
  ];
}
