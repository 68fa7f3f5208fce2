/** What the agent needs from the node, apart from local files. */
import type { Units } from "@cluster-os/host";
import type { Trigger } from "@cluster-os/reconcile";
import type { CephCommand } from "@cluster-os/storage";

export interface CephResponse {
  /** 0, or a negative errno. */
  readonly code: number;
  readonly output: Buffer;
  readonly message: string;
}

export type CephSend = (command: CephCommand) => Promise<CephResponse>;

export interface CephConnection extends Disposable {
  readonly send: CephSend;
}

export interface CephLogin {
  readonly conf: string;
  readonly entity: string;
  readonly keyring: string;
  /** Replaces `mon_host` of the config file. */
  readonly monitors?: string;
  /** For connecting, and for each command. */
  readonly timeoutMs: number;
}

/** No quorum responded, or it rejected the key. */
export class CephConnectError extends Error {
  readonly isDenied: boolean;

  constructor(entity: string, isDenied: boolean) {
    super(isDenied ? `Ceph does not accept the key of ${entity}` : "no quorum of Ceph's monitors responds");
    this.isDenied = isDenied;
  }
}

/** The named arguments of an admin socket's command. */
export type DaemonArguments = Readonly<Record<string, string | readonly string[]>>;

export interface DirectoryEntry {
  readonly name: string;
  readonly isDirectory: boolean;
  readonly uid: number;
  readonly gid: number;
  /** The values of the requested attributes, 0 where one is missing. Empty unless this is a directory. */
  readonly attributes: readonly number[];
}

/** Calls to the shared file system. They run in another process, and may never settle. */
export interface Probe {
  /** Resolves when the file system's client has responded, and not from the kernel's cache. */
  stat(path: string): Promise<void>;
  /**
   * Holds a file open and reads from it periodically. When a read fails, resolves to the Unix time of the last one that worked.
   * Resolves to undefined at the end of the file, after about a day.
   */
  holdOpen(path: string): Promise<number | undefined>;
  /** The first bytes of a file, which must not be a link. Empty if there is no such file. */
  readStart(path: string): Promise<string>;
  /** Lists all entries, or those among `names`. `attributes` are the names of numeric extended attributes. */
  list(
    path: string,
    attributes: readonly string[],
    names?: readonly string[],
  ): Promise<readonly DirectoryEntry[]>;
  /** Whether the trees hold anything but directories and copies of the skeleton's files whose modification time is `ignoredMtime`, in Unix seconds. */
  hasFiles(roots: readonly string[], skeleton: string, ignoredMtime: number): Promise<boolean>;
  /** Fires when a mount at or below one of the paths changes. */
  mountsChanged(...paths: readonly string[]): Trigger;
}

export interface Packages {
  /** Fires when dpkg has run. */
  readonly changed: Trigger;
  /** Changes when dpkg has run. */
  stamp(): Promise<string>;
  /** Whether `cluster-os upgrade` is at work on this node, and may still reboot it. */
  isUpgrading(): Promise<boolean>;
  /** Whether ceph-fuse is installed. Debian does not build it for ARM64. */
  hasFuseClient(): boolean;
  /** Whether the process runs a file that was at the path `program`, and no longer is. */
  isReplaced(pid: number, program: string): Promise<boolean>;
}

export interface Host {
  readonly units: Units;
  readonly probe: Probe;
  readonly packages: Packages;
  /** Resolves to the program's output. Without a timeout it waits for as long as the program takes. */
  run(program: string, args: readonly string[], timeoutMs?: number): Promise<string>;
  /** Throws a {@link CephConnectError} if it cannot connect. */
  connectCeph(login: CephLogin): Promise<CephConnection>;
  /** The JSON response of a daemon's admin socket, or undefined if the daemon does not respond. */
  queryDaemon(socket: string, prefix: string, timeoutMs: number, args?: DaemonArguments): Promise<unknown>;
  /** Limits the unwritten data of the kernel's CephFS mounts. */
  limitDirtyPages(): Promise<void>;
  hasAddress(address: string): boolean;
  readProc(name: "self/mountinfo" | "filesystems" | "partitions"): Promise<string>;
  diskSpace(path: string): Promise<{ totalBytes: number; freeBytes: number }>;
}
