/** What the agent needs from the machine, apart from files. */
import type { CephCommand } from "@cluster-os/storage";

export interface CephAnswer {
  /** 0, or a negative errno. */
  readonly code: number;
  readonly output: Buffer;
  readonly message: string;
}

export type CephSend = (command: CephCommand) => Promise<CephAnswer>;

export interface CephLogin {
  readonly conf: string;
  readonly entity: string;
  readonly keyring: string;
  /** Replaces `mon_host` of the config file. */
  readonly monitors?: string;
  /** For connecting, and for each command. */
  readonly timeoutMs: number;
}

/** No quorum answered, or it refused the key. */
export class CephConnectError extends Error {
  readonly isDenied: boolean;

  constructor(entity: string, isDenied: boolean) {
    super(isDenied ? `Ceph does not accept the key of ${entity}` : "no quorum of Ceph's monitors answers");
    this.isDenied = isDenied;
  }
}

/** The named arguments of an admin socket's command. */
export type DaemonArguments = Readonly<Record<string, string | readonly string[]>>;

export interface Host {
  /** Resolves to the program's output. Without a timeout it waits for as long as the program takes. */
  run(program: string, args: readonly string[], timeoutMs?: number): Promise<string>;
  /** Connects for the duration of `use`. Throws a {@link CephConnectError} if it cannot. */
  withCeph<T>(login: CephLogin, use: (send: CephSend) => Promise<T>): Promise<T>;
  /** The JSON answer of a daemon's admin socket, or undefined if the daemon does not answer. */
  askDaemon(socket: string, prefix: string, timeoutMs: number, args?: DaemonArguments): Promise<unknown>;
  hasAddress(address: string): boolean;
  readProc(name: "self/mountinfo" | "filesystems"): Promise<string>;
  diskSpace(path: string): Promise<{ totalBytes: number; freeBytes: number }>;
}
