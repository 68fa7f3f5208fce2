import { readFile } from "node:fs/promises";
import type { Machine } from "@cluster-os/lab";
import { addUsage, NO_USAGE, parseUsage, type Usage } from "./daemons.ts";

/** Returns the current usage of a unit's main process and its descendants, or undefined if the unit is not running. */
export async function usageOf(machine: Machine, unit: string): Promise<Usage | undefined> {
  const { stdout } = await machine.exec(["systemctl", "show", "--property=MainPID", "--value", unit]);
  const pid = Number(stdout.trim());
  return pid === 0 ? undefined : usageOfTree(await machine.path("/proc"), pid);
}

/** Sums the usage of a process tree. `pid` is in the machine's PID namespace. A child that exits meanwhile counts as zero. */
async function usageOfTree(proc: string, pid: number): Promise<Usage> {
  const read = (name: string): Promise<string> => readFile(`${proc}/${pid}/${name}`, "utf8");
  const children = (await read(`task/${pid}/children`)).split(" ").filter((child) => child !== "");
  const own = parseUsage(await read("smaps_rollup"), await read("stat"));
  const below = await Promise.all(
    children.map((child) => usageOfTree(proc, Number(child)).catch(zeroIfExited)),
  );
  return [own, ...below].reduce(addUsage, NO_USAGE);
}

function zeroIfExited(error: NodeJS.ErrnoException): Usage {
  // The process exited before the file was opened (ENOENT) or before it was read (ESRCH).
  if (error.code === "ENOENT" || error.code === "ESRCH") return NO_USAGE;
  throw error;
}
