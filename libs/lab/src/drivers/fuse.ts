import { execa } from "execa";
import { machineConnections } from "../fuse.ts";
import { listIfThere, readIfThere } from "./processes.ts";

/** The control file system is mounted in a mount namespace that ends with the script. */
const ABORT_SCRIPT = `cd /sys/fs/fuse
mountpoint -q connections || mount -t fusectl fusectl connections
for connection in "$@"; do echo 1 >"connections/$connection/abort"; done
`;

/**
 * Fails all requests on the ceph-fuse mounts of these killed processes. A request that the server has accepted ignores SIGKILL, and
 * a killed server can itself be waiting for such a request's lock. Neither exits until the connection is aborted.
 */
export async function abortFuseMountsOf(pids: readonly number[]): Promise<void> {
  const tables = (await Promise.all(pids.map(mountTablesOf))).flat();
  const connections = machineConnections(tables, (await readIfThere("/proc/self/mountinfo")) ?? "");
  if (connections.length === 0) return;
  // A connection may have ended meanwhile. If the processes stay, the caller reports them.
  await execa("unshare", ["--mount", "sh", "-c", ABORT_SCRIPT, "abort", ...connections], { reject: false });
}

/** One for each thread, because a thread that has exited has none. */
async function mountTablesOf(pid: number): Promise<string[]> {
  const threads = await listIfThere(`/proc/${pid}/task`);
  const tables = await Promise.all(threads.map((id) => readIfThere(`/proc/${pid}/task/${id}/mountinfo`)));
  return tables.filter((table) => table !== undefined);
}
