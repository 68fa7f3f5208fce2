import { request } from "node:http";
import { basename, dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { Timeouts } from "@cluster-os/std";
import type { z } from "zod";
import type { BackupDiskAccess } from "../backup/disk.ts";
import type { LeaveResponse, LeaveRequest, PendingNodeEntry, RevokeResponse } from "../local-operations.ts";
import {
  LOCAL_API,
  LOCAL_API_GROUP,
  LOCAL_API_ROOT_SOCKET,
  LOCAL_API_SOCKET,
  LocalApiProblem,
  type LocalApiAccess,
  type LocalApiEndpoint,
  type LocalApiFunction,
  type LocalApiName,
} from "../local-api.ts";
import type { NodeStatus } from "../node-status.ts";
import type { SupportReportResponse } from "../support.ts";

export type LocalApiFailure =
  "not-running" | "no-permission" | "no-answer" | "other-version" | "refused" | "not-yet";

/** A call to bootstrap's local API failed. `reason` is machine-readable, and the message gives the remedy. */
export class LocalApiError extends Error {
  override readonly name = "LocalApiError";
  readonly reason: LocalApiFailure;

  constructor(reason: LocalApiFailure, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

export interface LocalApiClientOptions {
  readonly socketPath?: string;
  /** The socket for root-only endpoints. Defaults to `root.sock` beside `socketPath`. */
  readonly rootSocketPath?: string;
  /** The timeout of one call. Defaults to 5 s. Calls that involve other nodes have longer timeouts. */
  readonly timeoutMs?: number;
  /** The timeout of the first `status` call, for a caller that learns the node's `timeoutScale` from it. */
  readonly firstStatusTimeoutMs?: number;
  /** Scales all timeouts, including `timeoutMs`. */
  readonly timeouts?: Timeouts;
  /** @deprecated Use `timeouts`. */
  readonly patience?: number;
}

type CustomMethod = "status" | "leave" | "revoke" | "approve" | "openBackupDisk" | "supportReport";

/** Declares a method for each other route. The client's static block defines them. */
const RouteMethods = class {} as new () => {
  [Name in Exclude<LocalApiName, CustomMethod>]: LocalApiFunction<Name, [signal?: AbortSignal]>;
};

/**
 * Calls this node's bootstrap and validates each response against its schema. Failures are {@link
 * LocalApiError}s.
 */
export class LocalApiClient extends RouteMethods {
  readonly #socketPaths: Readonly<Record<LocalApiAccess, string>>;
  readonly #timeoutMs: number;
  #statusTimeoutMs: number;
  #timeouts: Timeouts;

  constructor(options: LocalApiClientOptions = {}) {
    super();
    const group = options.socketPath ?? LOCAL_API_SOCKET;
    const root = options.rootSocketPath ?? join(dirname(group), basename(LOCAL_API_ROOT_SOCKET));
    this.#socketPaths = { group, root };
    this.#timeoutMs = options.timeoutMs ?? 5000;
    this.#statusTimeoutMs = options.firstStatusTimeoutMs ?? this.#timeoutMs;
    this.#timeouts = options.timeouts ?? new Timeouts(options.patience);
  }

  /** Later calls use the node's `timeoutScale` if it is larger, because bootstrap scales its own waits for etcd and other nodes. */
  async status(signal?: AbortSignal): Promise<NodeStatus> {
    const status = await this.#call(LOCAL_API.status, { signal }, this.#statusTimeoutMs);
    this.#statusTimeoutMs = this.#timeoutMs;
    if ((status.patience ?? 1) > this.#timeouts.scale) this.#timeouts = new Timeouts(status.patience);
    return status;
  }

  leave(body: LeaveRequest = {}, signal?: AbortSignal): Promise<LeaveResponse> {
    return this.#call(LOCAL_API.leave, { body, signal });
  }

  revoke(node: string, signal?: AbortSignal): Promise<RevokeResponse> {
    return this.#call(LOCAL_API.revoke, { body: { node }, signal });
  }

  approve(node: string, signal?: AbortSignal): Promise<PendingNodeEntry> {
    return this.#call(LOCAL_API.approve, { body: { node }, signal });
  }

  openBackupDisk(node?: string, signal?: AbortSignal): Promise<BackupDiskAccess> {
    return this.#call(LOCAL_API.openBackupDisk, { body: { node }, signal });
  }

  supportReport(node: string, signal?: AbortSignal): Promise<SupportReportResponse> {
    return this.#call(LOCAL_API.supportReport, { body: { node }, signal });
  }

  static {
    for (const [name, endpoint] of Object.entries<LocalApiEndpoint>(LOCAL_API)) {
      if (name in this.prototype) continue;
      const value = function (this: LocalApiClient, ...args: unknown[]): Promise<unknown> {
        const [body, signal] = endpoint.request ? args : [undefined, ...args];
        return this.#call(endpoint, { body, signal: signal as AbortSignal | undefined });
      };
      Object.defineProperty(this.prototype, name, { value, writable: true, configurable: true });
    }
  }

  async #call<Schema extends z.ZodType>(
    endpoint: LocalApiEndpoint & { readonly answer: Schema },
    options: { readonly body?: unknown; readonly signal: AbortSignal | undefined },
    ownTimeoutMs = this.#timeoutMs,
  ): Promise<z.output<Schema>> {
    const timeoutMs = this.#timeouts.ms(Math.max(endpoint.timeoutMs ?? 0, ownTimeoutMs));
    const timeout = AbortSignal.timeout(timeoutMs);
    const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout;
    let reply: { readonly status: number; readonly body: string };
    try {
      reply = await this.#exchange(endpoint, options.body, signal);
    } catch (cause) {
      if (options.signal?.aborted) throw cause;
      throw explain(cause, this.#socketPaths[endpoint.access], timeout.aborted ? timeoutMs : undefined);
    }
    const value = parseJson(reply.body);
    if (reply.status !== 200) throw errorFromResponse(endpoint, reply.status, value);
    const parsed = endpoint.answer.safeParse(value);
    if (parsed.success) return parsed.data;
    throw new LocalApiError(
      "other-version",
      `bootstrap's response to ${endpoint.path} has an unknown format; ${RESTART_HINT}`,
      {
        cause: parsed.error,
      },
    );
  }

  async #exchange({ method, path, access }: LocalApiEndpoint, body: unknown, signal: AbortSignal) {
    const content = body === undefined ? undefined : JSON.stringify(body);
    return new Promise<{ readonly status: number; readonly body: string }>((resolve, reject) => {
      const headers =
        content === undefined
          ? {}
          : { "content-type": "application/json", "content-length": Buffer.byteLength(content) };
      // No agent, because a kept-alive connection would outlive a restart of bootstrap and fail the next
      // call.
      const call = request({
        socketPath: this.#socketPaths[access],
        method,
        path,
        headers,
        signal,
        agent: false,
      });
      call.on("error", reject);
      call.on("response", (response) => {
        text(response).then(
          (received) => resolve({ status: response.statusCode ?? 0, body: received }),
          reject,
        );
      });
      call.end(content);
    });
  }
}

function explain(cause: unknown, path: string, timedOutAfterMs: number | undefined): LocalApiError {
  if (timedOutAfterMs !== undefined) {
    const message = `bootstrap did not respond on ${path} within ${timedOutAfterMs / 1000} s; ${STATUS_HINT}`;
    return new LocalApiError("no-answer", message, { cause });
  }
  switch ((cause as NodeJS.ErrnoException).code) {
    case "ENOENT":
    case "ECONNREFUSED":
      return new LocalApiError(
        "not-running",
        `bootstrap is not running on this host (nothing listens on ${path}); ${STATUS_HINT}`,
        { cause },
      );
    case "EACCES":
    case "EPERM": {
      const allowedUsers = path.endsWith(basename(LOCAL_API_ROOT_SOCKET))
        ? "root only; use sudo"
        : `root and the group ${LOCAL_API_GROUP} only; use sudo, or have an administrator run \`adduser $USER ${LOCAL_API_GROUP}\``;
      return new LocalApiError("no-permission", `permission denied: ${path} is for ${allowedUsers}`, {
        cause,
      });
    }
    default:
      return new LocalApiError("no-answer", `bootstrap closed the connection on ${path}; ${STATUS_HINT}`, {
        cause,
      });
  }
}

const STATUS_HINT = "see `systemctl status cluster-os-bootstrap`";
const RESTART_HINT = "after an upgrade, run `systemctl restart cluster-os-bootstrap`";

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}

function errorFromResponse(
  endpoint: { readonly path: string },
  status: number,
  value: unknown,
): LocalApiError {
  const problem = LocalApiProblem.safeParse(value);
  if (status === 404) {
    return new LocalApiError(
      "other-version",
      `bootstrap does not support ${endpoint.path} because it runs a different version; ${RESTART_HINT}`,
    );
  }
  const reason = status === 503 ? "not-yet" : "refused";
  return new LocalApiError(
    reason,
    problem.success ? problem.data.error : `bootstrap responded to ${endpoint.path} with ${status}`,
  );
}
