/** Decisions about the OSD on this node. */
import { z } from "zod";
import type { OsdDump } from "./output.ts";

const MIB = 2 ** 20;
const GIB = 2 ** 30;
export const MIN_OSD_BYTES = 2 * GIB;
/** Well above the kubelet's eviction threshold of 1 GiB, because images and logs keep growing. */
const MIN_RESERVE_BYTES = 4 * GIB;

/** Written before the first byte of an OSD, and deleted after its last. Only what a record covers is ever erased. */
export const OsdRecord = z.object({
  /** Creating: the daemon has never run. Purged: Ceph has removed it. In both, the OSD holds nothing of value. */
  phase: z.enum(["Creating", "Ready", "Purged"]),
  uuid: z.string(),
  id: z.int(),
  /** The partition's device. Absent for a file. */
  partition: z.string().optional(),
  bytes: z.int(),
  /** The OSD map that listed the OSD. */
  map: z.object({ fsid: z.string(), created: z.string(), epoch: z.int() }),
});
export type OsdRecord = z.infer<typeof OsdRecord>;

/** True only for a later version of the map that listed the OSD: monitors that were rebuilt or rolled back prove nothing. */
export function isPurged({ uuid, id, map }: OsdRecord, current: OsdDump): boolean {
  const isSuccessor =
    current.fsid === map.fsid &&
    Date.parse(current.created) === Date.parse(map.created) &&
    current.epoch > map.epoch;
  return isSuccessor && !current.osds.some((osd) => osd.uuid === uuid && osd.osd === id);
}

export interface OsdFileInput {
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly sharePercent: number;
  readonly maxBytes: number | undefined;
  /** The limit in the agent's environment, for lab nodes that share a large disk. */
  readonly limitBytes: number | undefined;
}

/**
 * The size of an OSD's file, or 0 if there is no room. Without a limit, a fifth of the disk stays free, because the kubelet
 * deletes unused images once 85% is used.
 */
export function osdFileBytes({
  totalBytes,
  freeBytes,
  sharePercent,
  maxBytes,
  limitBytes,
}: OsdFileInput): number {
  const reserve = Math.max(MIN_RESERVE_BYTES, limitBytes === undefined ? totalBytes / 5 : 0);
  const share = (totalBytes * sharePercent) / 100;
  const bytes = Math.min(share, freeBytes - reserve, maxBytes ?? Infinity, limitBytes ?? Infinity);
  return bytes < MIN_OSD_BYTES ? 0 : Math.floor(bytes / MIB) * MIB;
}

/** The UUID of the OSD whose BlueStore label starts these bytes. */
export function blueStoreUuid(head: Uint8Array): string | undefined {
  return /^bluestore block device\n([0-9a-f-]{36})\n/.exec(String.fromCharCode(...head.subarray(0, 60)))?.[1];
}
