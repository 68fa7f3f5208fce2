/**
 * Decisions about files that were locked when ceph-fuse lost its session. It marks their inodes, fails every later lock on them with
 * EIO, and keeps the mark for as long as the inode is cached, even after the holder has closed the file.
 */
import { z } from "zod";

/** ceph-fuse's response to `mds_sessions`. */
export const FuseSessions = z.object({
  inst_str: z.string(),
  sessions: z.array(z.object({ cap_renew_seq: z.number() })),
});
export type FuseSessions = z.infer<typeof FuseSessions>;

/** ceph-fuse's response to `status`. */
export const FuseStatus = z.object({ inode_count: z.number() });

/** ceph-fuse's response to `dump_cache`. The entries without flags are dentries. */
export const FuseCache = z.object({
  cache: z.array(
    z.object({
      flags: z.number().optional(),
      open_by_mode: z.array(z.object({ refs: z.number() })).optional(),
    }),
  ),
});
export type FuseCache = z.infer<typeof FuseCache>;

/** I_ERROR_FILELOCK in Ceph's client. */
const LOST_LOCK_FLAG = 1 << 5;
/** A dump takes about 1 kB for each inode, and the client serves nothing while it writes one. */
export const MAX_DUMPED_INODES = 5_000;

/**
 * "open": every marked file is still open, so it cannot leave the cache. "closed": at least one can.
 * "unknown": the cache is too large to dump.
 */
export type LostLocks = "none" | "open" | "closed" | "unknown";

/**
 * A blocklisted client returns under a new address. One whose blocklist entry has expired keeps its address, and only the count of
 * renewals starts again. Without an earlier observation, a loss cannot be ruled out.
 */
export function mayHaveLostSession(before: FuseSessions | undefined, now: FuseSessions): boolean {
  const renewals = ({ sessions }: FuseSessions): number => sessions[0]?.cap_renew_seq ?? -1;
  return before?.inst_str !== now.inst_str || renewals(now) < renewals(before);
}

export function lostLocksIn({ cache }: FuseCache): LostLocks {
  const marked = cache.filter(({ flags = 0 }) => (flags & LOST_LOCK_FLAG) !== 0);
  if (marked.length === 0) return "none";
  return marked.every((inode) => inode.open_by_mode?.some(({ refs }) => refs > 0)) ? "open" : "closed";
}

export function shouldEmptyCache(locks: LostLocks): boolean {
  return locks === "closed" || locks === "unknown";
}

/** Most holders exit soon after the eviction. One that stays for days must not keep the cache cold. */
export function lostLocksPauseMs(sinceLossMs: number): number {
  return Math.min(Math.max(sinceLossMs / 10, 5_000), 300_000);
}
