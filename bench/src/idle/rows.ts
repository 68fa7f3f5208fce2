import { markdownTable } from "../markdown.ts";
import type { IdleNode } from "./measure.ts";
import { addCosts, isOwn, NO_COST, type Cost } from "./usage.ts";

/** The mean over the nodes of what the selected components cost together. */
function meanCost(nodes: readonly IdleNode[], isSelected: (component: string) => boolean): Cost {
  const selected = nodes.flatMap(({ costs }) => [...costs].filter(([component]) => isSelected(component)));
  const total = selected.map(([, cost]) => cost).reduce(addCosts, NO_COST);
  return {
    cpuPercent: total.cpuPercent / nodes.length,
    memoryMib: total.memoryMib / nodes.length,
    wakeUpsPerSecond: total.wakeUpsPerSecond / nodes.length,
  };
}

function startsPerMinute(nodes: readonly IdleNode[], isSelected: (command: string) => boolean): number {
  const rates = nodes.map(({ commands, seconds }) => (commands.filter(isSelected).length * 60) / seconds);
  return rates.reduce((sum, rate) => sum + rate, 0) / nodes.length;
}

const all = (): boolean => true;
const TOTALS: readonly (readonly [string, number, (nodes: readonly IdleNode[]) => number])[] = [
  ["CPU, % of a core", 1, (nodes) => meanCost(nodes, all).cpuPercent],
  ["CPU of our daemons and operators, % of a core", 1, (nodes) => meanCost(nodes, isOwn).cpuPercent],
  ["Wake-ups a second", 0, (nodes) => meanCost(nodes, all).wakeUpsPerSecond],
  ["Memory (PSS), MiB", 0, (nodes) => meanCost(nodes, all).memoryMib],
  ["Processes started a minute", 0, (nodes) => startsPerMinute(nodes, all)],
];

/** A row per quantity: the baseline, the current value and their ratio. Without a baseline, only the current value. */
export function totalRows(
  current: readonly IdleNode[],
  baseline?: readonly IdleNode[],
): readonly (readonly string[])[] {
  return TOTALS.map(([name, digits, valueOf]) => {
    const value = valueOf(current);
    if (baseline === undefined) return [name, value.toFixed(digits)];
    const reference = valueOf(baseline);
    return [name, reference.toFixed(digits), value.toFixed(digits), (value / reference).toFixed(2)];
  });
}

/** Where the cost arises: a table of the components that matter, and the programs that were started. */
export function profile(nodes: readonly IdleNode[]): string {
  const components = [...new Set(nodes.flatMap(({ costs }) => [...costs.keys()]))]
    .map((name) => ({ name, ...meanCost(nodes, (component) => component === name) }))
    .filter(({ cpuPercent, memoryMib }) => cpuPercent >= 0.05 || memoryMib >= 5)
    .toSorted((left, right) => right.cpuPercent - left.cpuPercent)
    .map(({ name, cpuPercent, memoryMib, wakeUpsPerSecond }) => [
      name,
      cpuPercent.toFixed(2),
      memoryMib.toFixed(0),
      wakeUpsPerSecond.toFixed(0),
    ]);
  const starts = [...new Set(nodes.flatMap(({ commands }) => commands))]
    .map((name) => ({ name, rate: startsPerMinute(nodes, (command) => command === name) }))
    .toSorted((left, right) => right.rate - left.rate)
    .map(({ name, rate }) => `${name} ${rate.toFixed(1)}`);
  const headers = ["Component", "CPU (% of a core)", "PSS (MiB)", "Wake-ups (1/s)"];
  return `${markdownTable(headers, components)}\nProcesses started a minute: ${starts.join(", ") || "none"}\n`;
}
