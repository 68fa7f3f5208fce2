import { basename } from "node:path";
import type { Pc } from "./pc.ts";

/** CPU seconds since boot. */
export interface CpuUse {
  /** CPU time of the running Cluster-OS processes: the daemons, the console and the operators. */
  readonly own: number;
  /** CPU time of the whole host, including the kernel. */
  readonly total: number;
}

const OWN_PROGRAM = /^\s*(\d+) \S*node .*\/usr\/lib\/cluster-os\/[\w-]+\.js\b/gm;
const TICKS_PER_SECOND = 100;

export async function cpuUseOf(pc: Pc): Promise<CpuUse> {
  return readCpuUse(await pc.run("ps", "-eo", "times=,args="), await pc.run("cat", "/proc/stat"));
}

/** `processes` is the output of `ps -eo times=,args=`, and `stat` is the content of /proc/stat. */
export function readCpuUse(processes: string, stat: string): CpuUse {
  const ticks = /^cpu +(.*)$/m.exec(stat)?.[1]?.split(" ").map(Number);
  if (ticks === undefined) throw new Error("/proc/stat has no line for all CPUs");
  const [user = 0, nice = 0, system = 0, , , interrupts = 0, softInterrupts = 0] = ticks;
  return {
    own: [...processes.matchAll(OWN_PROGRAM)].reduce((sum, [, seconds]) => sum + Number(seconds), 0),
    total: (user + nice + system + interrupts + softInterrupts) / TICKS_PER_SECOND,
  };
}

/** The CPU seconds since boot of one systemd service, or of one program outside the services, such as a pod's. */
export interface ProfileRow {
  readonly name: string;
  /** The time of its running processes. */
  readonly running: number;
  /** The time of their children that have exited. Services that have exited count for init. */
  readonly exited: number;
}

export async function cpuProfileOf(pc: Pc): Promise<readonly ProfileRow[]> {
  const processes = await pc.run("ps", "-e", "-ww", "--no-headers", "-o", "pid,unit:128,args");
  // cat fails if a process exits meanwhile.
  return readCpuProfile(processes, await pc.run("sh", "-c", "cat /proc/[0-9]*/stat || true"));
}

/** `processes` has a line with the PID, unit and command of each process, and `stats` its /proc/PID/stat. The largest row is first. */
export function readCpuProfile(processes: string, stats: string): readonly ProfileRow[] {
  const names = new Map(
    processes.split("\n").map((line) => {
      const [pid = "", unit = "", ...command] = line.trim().split(/\s+/);
      return [pid, unit.endsWith(".service") ? basename(unit, ".service") : programOf(command)] as const;
    }),
  );
  const rows = new Map<string, ProfileRow>();
  for (const [, pid = "", command = "", fields = ""] of stats.matchAll(/^(\d+) \((.*)\) (.*)$/gm)) {
    // utime, stime, cutime and cstime in proc_pid_stat(5).
    const [user = 0, system = 0, childUser = 0, childSystem = 0] = fields
      .split(" ")
      .slice(11, 15)
      .map(Number);
    const name = names.get(pid) ?? command;
    const { running = 0, exited = 0 } = rows.get(name) ?? {};
    rows.set(name, {
      name,
      running: running + (user + system) / TICKS_PER_SECOND,
      exited: exited + (childUser + childSystem) / TICKS_PER_SECOND,
    });
  }
  return [...rows.values()].toSorted((a, b) => b.running + b.exited - a.running - a.exited);
}

function programOf([program = "", ...args]: readonly string[]): string {
  if (program.startsWith("[")) return "kernel threads and zombies";
  const script = /^(node|python)/.test(basename(program))
    ? args.find((arg) => !arg.startsWith("-"))
    : undefined;
  return basename(script ?? program, ".js");
}
