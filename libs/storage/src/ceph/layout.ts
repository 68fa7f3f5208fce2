import { STORAGE_RUN_DIRECTORY, STORAGE_STATE_DIRECTORY } from "@cluster-os/api";

export type CephDaemon = "mon" | "mgr" | "mds" | "osd";

export interface StorageRoots {
  readonly state: string;
  readonly run: string;
}

export const STORAGE_ROOTS: StorageRoots = { state: STORAGE_STATE_DIRECTORY, run: STORAGE_RUN_DIRECTORY };

/** Where a node keeps the files of one Ceph cluster. Each cluster has its own directory, so none overwrites another. */
export interface CephLayout {
  readonly conf: string;
  readonly cluster: string;
  /** The keys that only root may read. */
  readonly keys: string;
  readonly sockets: string;
  data(daemon: CephDaemon): string;
  socket(daemon: CephDaemon): string;
  keyring(entity: string): string;
}

export function clustersDirectory(roots: StorageRoots): string {
  return `${roots.state}/ceph`;
}

export function cephLayout(roots: StorageRoots, fsid: string): CephLayout {
  const cluster = `${clustersDirectory(roots)}/${fsid}`;
  return {
    conf: `${roots.state}/ceph.conf`,
    cluster,
    keys: `${cluster}/keys`,
    sockets: `${roots.run}/ceph`,
    data: (daemon) => `${cluster}/${daemon}`,
    socket: (daemon) => `${roots.run}/ceph/${daemon}.asok`,
    keyring: (entity) => `${cluster}/keys/${entity}.keyring`,
  };
}
