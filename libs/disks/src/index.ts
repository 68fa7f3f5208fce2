/** Lists a host's disks, and reads what is on them. */
export { classify, type Findings, type FoundPartition, type Signature } from "./contents.ts";
export {
  describeContents,
  describeDisk,
  formatSize,
  type Contents,
  type Disk,
  type InspectedDisk,
} from "./disk.ts";
export {
  listDisks,
  parseDisks,
  probe,
  withParents,
  withPartitions,
  type DeviceScope,
} from "./drivers/block-devices.ts";
export { examine, type Examination } from "./drivers/examine.ts";
export { inspectDisk, readDisk } from "./drivers/inspect.ts";
export { failure, run, tryRun, withCleanUp, type Result } from "./drivers/run.ts";
export { isClaimedDisk, isInUse, resetDisk, storageDiskUuid } from "./drivers/storage-label.ts";
export {
  CLAIM,
  edgesOf,
  ESP_LABEL,
  fstab,
  GIB,
  INSTALLED_FILE,
  INSTALLING_FILE,
  MIB,
  MIN_DISK_BYTES,
  PARTITION_EDGE_BYTES,
  PARTITION_NAMES,
  partitionPath,
  partitionsOf,
  planLayout,
  ROOT_LABEL,
  sfdiskScript,
  SKIP_DISK_BOOT_CODE,
  type Extent,
  type Layout,
  type PlannedPartition,
} from "./layout.ts";
