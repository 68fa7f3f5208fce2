import type { HostFacts } from "../../host-facts.ts";
import type { FilePatch } from "../../plan/etcd-log.ts";

export interface Command {
  readonly file: string;
  /** Must not contain secrets, because all users of the host can see the arguments. */
  readonly args: readonly string[];
  /** The command is killed after this many milliseconds. */
  readonly timeoutMs: number;
  /** If set, stdout and stderr are appended to this file (mode 0600) instead of being returned. */
  readonly logPath?: string;
}

export interface CommandResult {
  /** Undefined if the command was killed, including by the timeout. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export interface HttpsRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly url: string;
  readonly contentType?: string;
  readonly body?: string;
  /** The CA certificate (PEM) that the server's certificate is verified against. */
  readonly ca: string;
  /** The client certificate and key (PEM), if the server requires one. */
  readonly client?: { readonly certificate: string; readonly key: string };
  readonly timeoutMs: number;
  /**
   * Marks a read-only request that goes directly to one server, not through the balancer. It may reuse a keep-alive connection,
   * which saves the CPU time of a TLS handshake on both sides.
   */
  readonly isLook?: boolean;
}

export interface HttpsResponse {
  readonly status: number;
  readonly body: string;
}

export interface DownloadTarget {
  readonly path: string;
  readonly decode: (line: string) => Uint8Array;
}

/** The drivers' interface to the host. All I/O goes through it, so that tests can run a driver against a recording fake. */
export interface Host {
  /** The timeout scale, 1 on typical hardware. The host applies it to the timeouts of its commands and requests. */
  readonly patience: number;
  run(command: Command, signal: AbortSignal): Promise<CommandResult>;
  /** Sends an HTTPS request. Throws if no response arrives in time, but not for any HTTP status. */
  request(request: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse>;
  /** Decodes each line of a response and writes the result to a file (0600) atomically. Throws unless the status is 200. */
  download(request: HttpsRequest, target: DownloadTarget, signal: AbortSignal): Promise<void>;
  /** Sends a line to a Unix socket and returns the response, or undefined if none arrives in time. Default: a second. */
  converse(socketPath: string, line: string, timeoutMs?: number): Promise<string | undefined>;
  /** Returns undefined if the file does not exist. */
  readFile(path: string): Promise<string | undefined>;
  /** Replaces the file atomically if its content differs, and returns whether it did. */
  writeFile(path: string, content: string, mode: number): Promise<boolean>;
  /** Applies a patch that is computed from the file's content, and syncs the file to disk. */
  patchFile(path: string, patch: (content: Uint8Array) => FilePatch): Promise<void>;
  /** Sets a parameter in /proc/sys if its value differs. Returns false if the parameter does not exist. */
  setKernelParameter(name: string, value: string): Promise<boolean>;
  makeFolder(path: string, mode: number): Promise<void>;
  /** Lists the names in a directory. Returns an empty list if it does not exist. */
  list(directory: string): Promise<readonly string[]>;
  /** Removes a file or a directory tree on one file system. A missing path is not an error. */
  remove(path: string): Promise<void>;
  /** Creates a hard link and replaces any existing `to`. Both paths must be on the same file system. */
  link(from: string, to: string): Promise<void>;
  /** Moves a file or a directory, also across file systems. A missing source is not an error. */
  move(from: string, to: string): Promise<void>;
  /** Empties a directory, which may itself be a mount point. */
  empty(directory: string): Promise<void>;
  inspect(): Promise<HostFacts>;
}
