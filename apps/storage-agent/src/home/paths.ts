import {
  DIRECTORIES_FILE,
  HOME_SWITCH_FILE,
  SHARED_HOME_FILE,
  STORAGE_MOUNT_POINT,
  STORAGE_RUN_DIRECTORY,
  STORAGE_STATE_DIRECTORY,
} from "@cluster-os/api";

export interface HomePaths {
  /** What precedes every path of the node. Empty except in tests. */
  readonly prefix: string;
  readonly home: string;
  readonly shared: string;
  /** The mount of the shared file system's root. */
  readonly root: string;
  /** Holds `home` and `shared`, the local directories, while they are covered. */
  readonly originals: string;
  /** Exists once the node has switched. Lists the accounts whose local homes were copied. */
  readonly marker: string;
  /** SLURM's job steps wait while this file exists. */
  readonly holdJobs: string;
  readonly lastMount: string;
  readonly directories: string;
  /** An empty directory for the mounts of storage-import. */
  readonly work: string;
  readonly skeleton: string;
  readonly group: string;
  readonly passwd: string;
  readonly guardProgram: string;
  readonly importProgram: string;
}

export function homePaths(prefix: string = "", libexec: string = "/usr/lib/cluster-os/libexec"): HomePaths {
  const state = prefix + STORAGE_STATE_DIRECTORY;
  return {
    prefix,
    home: `${prefix}/home`,
    shared: `${prefix}/shared`,
    root: prefix + STORAGE_MOUNT_POINT,
    originals: `${state}/local`,
    marker: prefix + SHARED_HOME_FILE,
    holdJobs: prefix + HOME_SWITCH_FILE,
    lastMount: `${prefix}${STORAGE_RUN_DIRECTORY}/home-mount.json`,
    directories: prefix + DIRECTORIES_FILE,
    work: `${state}/local/work`,
    skeleton: `${prefix}/etc/skel`,
    group: `${prefix}/etc/group`,
    passwd: `${prefix}/etc/passwd`,
    guardProgram: `${libexec}/storage-guard`,
    importProgram: `${libexec}/storage-import`,
  };
}
