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
