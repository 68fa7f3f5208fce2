/** Observes lab nodes from the host, so that the measurement starts nothing on them. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { accountedCommands, componentOf, costsBetween, type Cost, type ProcessSample } from "./usage.ts";

export interface IdleNode {
  readonly costs: ReadonlyMap<string, Cost>;
  /** The command of each process that ran and exited during the measurement. */
  readonly commands: readonly string[];
  readonly seconds: number;
}

const ACCOUNTING_FILE = "/run/bench-accounting";
/** acct(2) applies to the caller's PID namespace and those within it, which is one node with its pods. */
const SET_ACCOUNTING = `import ctypes, os, sys
path = sys.argv[1].encode() if sys.argv[1] else None
if path: open(path, "w").close()
if ctypes.CDLL(None, use_errno=True).acct(path): sys.exit("acct: " + os.strerror(ctypes.get_errno()))`;

export async function measureIdle(machine: Machine, seconds: number): Promise<IdleNode> {
  const [proc, accounting] = [await machine.path("/proc"), await machine.path(ACCOUNTING_FILE)];
  await machine.run(["python3", "-c", SET_ACCOUNTING, ACCOUNTING_FILE]);
  try {
    const skipped = readFileSync(accounting).length;
    const before = sampleProcesses(proc);
    await delay(seconds * 1000);
    const costs = costsBetween(before, sampleProcesses(proc), seconds);
    return { costs, commands: accountedCommands(readFileSync(accounting).subarray(skipped)), seconds };
  } finally {
    await machine.run(["python3", "-c", SET_ACCOUNTING, ""]);
    rmSync(accounting, { force: true });
  }
}

function sampleProcesses(proc: string): readonly ProcessSample[] {
  const pids = readdirSync(proc).filter((name) => /^\d+$/.test(name));
  return pids.flatMap((pid) => unlessExited(() => [sampleProcess(proc, pid)], []));
}

function sampleProcess(proc: string, pid: string): ProcessSample {
  const read = (name: string): string => readFileSync(`${proc}/${pid}/${name}`, "utf8");
  const field = (name: string, text: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  const stat = read("stat");
  // utime, stime, cutime and cstime. The command name before them may contain spaces.
  const times = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(11, 15);
  const switchesOf = (thread: string): number =>
    unlessExited(() => field("voluntary_ctxt_switches", read(`task/${thread}/status`)), 0);
  return {
    pid: Number(pid),
    component: componentOf(read("cgroup"), read("cmdline").split("\0")),
    ticks: sum(times.map(Number)),
    pssKib: field("Pss", read("smaps_rollup")),
    wakeUps: sum(readdirSync(`${proc}/${pid}/task`).map(switchesOf)),
  };
}

function unlessExited<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return otherwise;
    throw error;
  }
}
