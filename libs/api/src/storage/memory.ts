/**
 * The memory of Ceph's daemons and client on a node, in MiB. The pool reserves the first figure, and a fixed split the second.
 * docs/reference/slurm-nodes.md describes when a node needs more.
 */
export const STORAGE_MEMORY_MIB = { idle: 444, busy: 704 } as const;

/** A sixteenth of the memory above 8 GiB. It depends only on the hardware, because a new reserve drains the node. */
export function storageCacheMib(memoryMib: number): number {
  return Math.min(4096, Math.max(0, Math.floor((memoryMib - 8192) / 16)));
}
