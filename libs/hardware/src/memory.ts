import { join } from "node:path";
import { readText } from "./kernel-files.ts";

/** Returns the memory available to the kernel. */
export async function readMemoryBytes(root: string): Promise<number> {
  const [, kibibytes] =
    /^MemTotal:\s+([0-9]+) kB$/m.exec((await readText(join(root, "proc/meminfo"))) ?? "") ?? [];
  return Number(kibibytes ?? 0) * 1024;
}
