import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** Thaws killed processes. With cgroup v1, a frozen one, such as a suspended SLURM job, does not exit on SIGKILL. */
export async function thaw(pids: readonly number[]): Promise<void> {
  for (const pid of pids) {
    // The process and its cgroup can disappear at any time.
    const cgroups = await readFile(`/proc/${pid}/cgroup`, "utf8").catch(() => "");
    const path = /^\d+:freezer:(\/.+)$/m.exec(cgroups)?.[1];
    if (path !== undefined)
      await writeFile(join("/sys/fs/cgroup/freezer", path, "freezer.state"), "THAWED").catch(() => undefined);
  }
}
