/** Decides whether a node can run jobs. A problem becomes a drain reason, so it contains no figure that keeps changing. */

export interface DiskFacts {
  readonly sizeBytes: number;
  readonly freeBytes: number;
  /** Undefined if the file system has no fixed number of inodes. */
  readonly freeInodes: number | undefined;
}

export interface Gpu {
  readonly address: string;
  readonly file: string;
}

const RESERVE_BYTES = 64 * 2 ** 20;
const RESERVE_INODES = 16;

/** A disk that was full needs twice the reserve, so that the node does not flap. */
export function diskProblem(path: string, disk: DiskFacts, wasFull: boolean): string | undefined {
  const factor = wasFull ? 2 : 1;
  if (disk.freeBytes < factor * Math.min(RESERVE_BYTES, disk.sizeBytes / 20))
    return `the disk of ${path} is full`;
  const isOutOfInodes = (disk.freeInodes ?? Infinity) < factor * RESERVE_INODES;
  return isOutOfInodes ? `the disk of ${path} is out of inodes` : undefined;
}

/**
 * The GPUs to check: those that gres.conf gives to this node's jobs, and those that it did until they vanished. gres.conf follows
 * the hardware, and would hide the failure.
 */
export function gpusToCheck(
  node: string,
  gresConf: string,
  present: readonly Gpu[],
  checked: readonly Gpu[],
): readonly Gpu[] {
  const words = gresConf
    .split("\n")
    .filter((line) => line.startsWith(`NodeName=${node} `) && line.includes(" Name=gpu "))
    .flatMap((line) => line.split(/[ =,]/));
  const vanished = checked.filter(({ address }) => !present.some((gpu) => gpu.address === address));
  return [...present.filter(({ file }) => words.includes(file)), ...vanished];
}
