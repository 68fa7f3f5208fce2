import { existsSync } from "node:fs";
import { runProgram } from "@cluster-os/host";
import { describeError } from "@cluster-os/std";
import type { ModuleContext } from "../module.ts";

/** Part of the package cluster-os-storage. */
const PROGRAM = "/usr/lib/cluster-os/libexec/storage-discard-unused";

/**
 * Marks this node's Ceph data for erasure, if its cluster was unused when it merged and the file system has no files. It needs the mesh.
 * Any failure keeps the data.
 */
export async function discardUnusedStorage(
  { protocol, timeouts, logger }: ModuleContext,
  signal: AbortSignal,
): Promise<void> {
  const dissolution = protocol.dissolutions.find(({ clusterId }) => clusterId === protocol.status.clusterId);
  if (dissolution?.wasUnused !== true || !existsSync(PROGRAM)) return;
  const seconds = [90, 3].map((time) => String(Math.ceil(timeouts.seconds(time))));
  await runProgram(PROGRAM, seconds, { signal, timeoutMs: timeouts.ms(120_000) }).catch((error: unknown) =>
    logger.warn("did not free the dissolved cluster's Ceph data", { error: describeError(error) }),
  );
}
