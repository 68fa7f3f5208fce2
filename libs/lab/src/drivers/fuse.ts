import { execa } from "execa";
import { machineConnections } from "../fuse.ts";
import { listIfExists, readIfExists } from "./processes.ts";

/** Mounts the control file system. It runs in a private mount namespace, so the mount disappears when it exits. */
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
  const connections = machineConnections(tables, (await readIfExists("/proc/self/mountinfo")) ?? "");
  if (connections.length === 0) return;
  // A connection may have closed meanwhile. If the processes still do not exit, the caller reports them.
  await execa("unshare", ["--mount", "sh", "-c", ABORT_SCRIPT, "abort", ...connections], { reject: false });
}

/** Reads the mount table of every thread, because a thread that has exited has none. */
async function mountTablesOf(pid: number): Promise<string[]> {
  const threads = await listIfExists(`/proc/${pid}/task`);
  const tables = await Promise.all(threads.map((id) => readIfExists(`/proc/${pid}/task/${id}/mountinfo`)));
  return tables.filter((table) => table !== undefined);
}
