/** Divides the memory that nodes reserve for Ceph's caches and logs. */
import type { StorageCaches } from "@cluster-os/api";
import { dataPgsFor, METADATA_PGS } from "./capacity.ts";

/** These fit into STORAGE_MEMORY_MIB. */
export const SMALLEST_CACHES: StorageCaches = { mdsMib: 256, osdMib: 128, logEntries: 500 };
/** What the OSD of an added disk takes with the smallest sizes. */
const ADDED_DISK_MIB = 400;
/** A metadata server takes this much for each MiB of its cache. */
const MDS_OVERHEAD = 1.5;
const LOG_ENTRIES_PER_MIB = 1024;
/** Ceph's default. */
const MAX_LOG_ENTRIES = 10_000;

export interface CacheBudget {
  /** What the node reserves beyond STORAGE_MEMORY_MIB. */
  readonly reservedMib: number;
  readonly addedDisks: number;
}

/**
 * Added disks are paid for first. Half of the rest goes to the metadata server, and half to the OSDs. Every copy of a placement
 * group keeps as long a log as its primary, so the tightest of the `storing` nodes sets the length for all.
 */
export function planCaches(own: CacheBudget, storing: readonly CacheBudget[]): StorageCaches {
  const halfMib = ({ reservedMib, addedDisks }: CacheBudget): number =>
    Math.max(0, reservedMib - addedDisks * ADDED_DISK_MIB) / 2;
  const perOsdMib = (node: CacheBudget): number => halfMib(node) / (1 + node.addedDisks);
  // One large disk can hold every group.
  const pgs = METADATA_PGS + dataPgsFor(storing.reduce((sum, { addedDisks }) => sum + 1 + addedDisks, 0));
  const logMib = Math.min(
    ((MAX_LOG_ENTRIES - SMALLEST_CACHES.logEntries) * pgs) / LOG_ENTRIES_PER_MIB,
    ...storing.map((node) => perOsdMib(node) / 2),
  );
  return {
    mdsMib: SMALLEST_CACHES.mdsMib + Math.floor(halfMib(own) / MDS_OVERHEAD),
    osdMib: SMALLEST_CACHES.osdMib + Math.max(0, Math.floor(perOsdMib(own) - logMib)),
    logEntries: SMALLEST_CACHES.logEntries + Math.floor((logMib * LOG_ENTRIES_PER_MIB) / pgs),
  };
}
