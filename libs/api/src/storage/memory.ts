/**
 * The memory of Ceph's daemons and client on a node, in MiB. The pool reserves the first figure, and a fixed split the second.
 * docs/reference/slurm-nodes.md describes when a node needs more.
 */
export const STORAGE_MEMORY_MIB = { idle: 444, busy: 704 } as const;
