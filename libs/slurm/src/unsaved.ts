import type { NodeView, RunningJob } from "./command-output.ts";

/** slurmctld performs a requested save within five seconds. One more is added as a margin. */
const SAVE_SECONDS = 6;

/**
 * Finds a running job whose start slurmctld should have saved by now but has not. `savedAtMs` is the time of its last job save.
 * The backfill scheduler starts jobs without requesting a save (seen with 24.11.5), so they stay saved as pending until another
 * change or for five minutes. After a failover, the new controller would start them again and kill the running ones.
 */
export function unsavedStart(
  running: readonly RunningJob[],
  savedAtMs: number,
  nowMs: number,
): RunningJob | undefined {
  // Start times are in whole seconds, so a start in the same second as a save may have followed it.
  const savedAt = Math.floor(savedAtMs / 1000);
  return running.find(({ startedAt }) => startedAt >= savedAt && nowMs / 1000 - startedAt >= SAVE_SECONDS);
}

/**
 * Finds a node that slurmctld knows but has not saved. slurmctld saves a dynamically registered node only with the next node
 * change or after five minutes (seen with 24.11.5). After a failover, the new controller would never learn of the node, because
 * slurmd registers only at startup. `saved` is slurmctld's node state file, which contains the names as C strings, or undefined
 * if it does not exist yet.
 */
export function unsavedNode(nodes: readonly NodeView[], saved: Uint8Array | undefined): NodeView | undefined {
  const known = saved && Buffer.from(saved.buffer, saved.byteOffset, saved.byteLength);
  return nodes.find(({ name }) => !known?.includes(`${name}\0`));
}
