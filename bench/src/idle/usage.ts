/** Turns two samples of a node's processes into its idle cost, by component. */
import { basename } from "node:path";

/** One process at one time. Counters run from its start. */
export interface ProcessSample {
  readonly pid: number;
  readonly component: string;
  /** CPU time in ticks of 10 ms, including that of children that have exited. */
  readonly ticks: number;
  readonly pssKib: number;
  /** Voluntary context switches of all threads. */
  readonly wakeUps: number;
}

export interface Cost {
  readonly cpuPercent: number;
  readonly memoryMib: number;
  readonly wakeUpsPerSecond: number;
}

export const NO_COST: Cost = { cpuPercent: 0, memoryMib: 0, wakeUpsPerSecond: 0 };

const OWN_COMPONENT = /^cluster-os-(bootstrap|node-agent|storage|balancer|console|environments)$|-operator$/;

/** Whether a component is one of Cluster-OS's daemons or operators. */
export function isOwn(component: string): boolean {
  return OWN_COMPONENT.test(component);
}

/** Names a host process after its unit, and a pod's process after its program or script. Takes /proc/PID/cgroup and the command line. */
export function componentOf(cgroups: string, [program = "", ...args]: readonly string[]): string {
  const lines = cgroups.trim().split("\n");
  const path = lines.find((line) => line.includes(":name=systemd:")) ?? lines.at(-1) ?? "";
  if (!path.includes("kubepods")) return basename(path).replace(/(@.*)?\.(service|scope)$/, "");
  const isInterpreter = /^(node|python)/.test(basename(program));
  const script = isInterpreter ? args.find((arg) => !arg.startsWith("-")) : undefined;
  return basename(script ?? program, ".js");
}

export function addCosts(left: Cost, right: Cost): Cost {
  return {
    cpuPercent: left.cpuPercent + right.cpuPercent,
    memoryMib: left.memoryMib + right.memoryMib,
    wakeUpsPerSecond: left.wakeUpsPerSecond + right.wakeUpsPerSecond,
  };
}

/** Memory is that of the later sample. A process that started between the samples counts from zero. */
export function costsBetween(
  before: readonly ProcessSample[],
  after: readonly ProcessSample[],
  seconds: number,
): ReadonlyMap<string, Cost> {
  const earlier = new Map(before.map((sample) => [sample.pid, sample]));
  const costs = new Map<string, Cost>();
  for (const { pid, component, ticks, pssKib, wakeUps } of after) {
    const cost = {
      cpuPercent: (ticks - (earlier.get(pid)?.ticks ?? 0)) / seconds,
      memoryMib: pssKib / 1024,
      // The count falls when a thread exits.
      wakeUpsPerSecond: Math.max(0, wakeUps - (earlier.get(pid)?.wakeUps ?? 0)) / seconds,
    };
    costs.set(component, addCosts(costs.get(component) ?? NO_COST, cost));
  }
  return costs;
}

const ACCOUNTING_RECORD_BYTES = 64;
const COMMAND_OFFSET = 48;

/** The command names in a process accounting file (`struct acct_v3` in acct(5)), one per process that has exited. */
export function accountedCommands(file: Buffer): readonly string[] {
  return Array.from({ length: Math.floor(file.length / ACCOUNTING_RECORD_BYTES) }, (_, index) => {
    const start = index * ACCOUNTING_RECORD_BYTES;
    return file
      .toString("latin1", start + COMMAND_OFFSET, start + ACCOUNTING_RECORD_BYTES)
      .split("\0", 1)
      .join("");
  });
}
