import { buffer } from "node:stream/consumers";
import { Timeouts } from "@cluster-os/std";
import { type AnyObject, keyOf, type KubeObject, type ObjectList, type ObjectName } from "../object.ts";
import { apiVersionOf, pathOf, type Resource } from "../resource.ts";
import type { Connection } from "./connection.ts";
import { Deadline } from "./deadline.ts";
import { errorOfStatus, KubeError, when } from "./error.ts";
import { LineSplitter } from "./lines.ts";
import { retryWhileBusy } from "./retry.ts";
import { type HttpCall, type HttpResponse, type HttpTransport, Transport } from "./transport.ts";

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Timeout in milliseconds. For a watch, it applies only until the watch is open. Default: the client's timeout. */
  readonly timeoutMs?: number | undefined;
}

export interface WriteOptions extends CallOptions {
  /** The subresource to write, such as "status", "approval" or "scale". */
  readonly subresource?: string;
}

export interface ApplyOptions extends WriteOptions {
  /** The field manager that owns the applied fields. */
  readonly fieldManager: string;
  /** Takes ownership of fields from other managers. Without it, such a field causes a conflict. */
  readonly force?: boolean;
}

export interface PatchOptions extends WriteOptions {
  /** RFC 7386 (default) or RFC 6902. */
  readonly type?: "merge" | "json";
  readonly fieldManager?: string;
}

export interface Selection {
  /** Default: all namespaces. */
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
}

export interface ListOptions extends Selection, CallOptions {
  /** The maximum number of items in one response. Use `continue` to fetch the next page. */
  readonly limit?: number;
  readonly continue?: string | undefined;
  /** "0" reads from the API server's cache. Default: the most recent state. */
  readonly resourceVersion?: string | undefined;
  readonly resourceVersionMatch?: "Exact" | "NotOlderThan";
}

export interface WatchOptions extends Selection, CallOptions {
  /** Starts after this version. Default: an ADDED event for each existing object, followed by new events. */
  readonly resourceVersion?: string;
  /** The server closes the watch after this many seconds. */
  readonly timeoutSeconds?: number;
  readonly allowWatchBookmarks?: boolean;
  /**
   * Fails a watch that receives no data for this many milliseconds. Default 90 s: the server sends a bookmark about every
   * minute, and an unnecessary reconnect is cheap.
   */
  readonly inactivityMs?: number;
  /** Called when the server has accepted the watch. */
  readonly onOpen?: () => void;
}

export interface DeleteOptions extends CallOptions {
  readonly propagationPolicy?: "Foreground" | "Background" | "Orphan";
  readonly gracePeriodSeconds?: number;
  /** Deletes the object only if it matches. Otherwise the call fails with a conflict. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
}

export interface Bookmark {
  readonly metadata: {
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
}

export type WatchEvent<T> =
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED"; readonly object: T }
  | { readonly type: "BOOKMARK"; readonly object: Bookmark };

export interface RequestReport {
  readonly method: string;
  readonly host: string;
  /** Undefined if there was no response. */
  readonly status: number | undefined;
  readonly durationMs: number;
}

export interface KubeClientOptions {
  /** The timeout of one call, in milliseconds. Default: 30 s, scaled. */
  readonly timeoutMs?: number;
  /** Scales the default timeouts of this client, and of the informers, electors and event recorders that use it. */
  readonly timeouts?: Timeouts;
  /** @deprecated Use `timeouts`. */
  readonly patience?: number;
  readonly userAgent?: string;
  /** Replaces the client's own connections. It must also authenticate the requests. */
  readonly transport?: HttpTransport;
  /** Called after each request, for metrics. */
  readonly onRequest?: (report: RequestReport) => void;
}

/**
 * A client for the Kubernetes API. Objects are plain JSON, so unknown fields are preserved. Every failure is a
 * {@link KubeError}, except that a call aborted by the caller throws the signal's reason.
 */
export class KubeClient implements Disposable {
  readonly timeouts: Timeouts;
  readonly #transport: HttpTransport;
  readonly #options: KubeClientOptions;
  readonly #host: string;

  constructor(connection: Connection, options: KubeClientOptions = {}) {
    this.#transport = options.transport ?? new Transport(connection, options.userAgent ?? "cluster-os");
    this.#options = options;
    this.timeouts = options.timeouts ?? new Timeouts(options.patience);
    this.#host = new URL(connection.server).host;
  }

  /** @deprecated Use `timeouts`. */
  get patience(): number {
    return this.timeouts.scale;
  }

  get<T extends KubeObject>(resource: Resource<T>, ref: ObjectName, options?: CallOptions): Promise<T> {
    return this.request(`get ${resource.kind} ${keyOf(ref)}`, at("GET", pathOf(resource, ref)), options);
  }

  /** Like {@link get}, but returns undefined if the object does not exist. */
  find<T extends KubeObject>(
    resource: Resource<T>,
    ref: ObjectName,
    options?: CallOptions,
  ): Promise<T | undefined> {
    return this.get(resource, ref, options).catch(
      when<T | undefined>((error) => error.isNotFound, undefined),
    );
  }

  /** Returns one page. Without `limit`, it contains all objects. */
  async list<T extends KubeObject>(resource: Resource<T>, options: ListOptions = {}): Promise<ObjectList<T>> {
    const { namespace, signal: _signal, timeoutMs: _timeoutMs, ...query } = options;
    const call = { ...at("GET", pathOf(resource, { namespace })), query };
    const list = await this.request<ObjectList<T>>(`list ${resource.plural}`, call, options);
    // Lists of built-in resources omit apiVersion and kind from their items.
    const header = { apiVersion: apiVersionOf(resource), kind: resource.kind };
    return { ...list, items: (list.items ?? []).map((item) => ({ ...header, ...item })) };
  }

  /** Creates the object, or fails with reason "AlreadyExists". Of several concurrent callers, only one succeeds. */
  create<T extends KubeObject>(resource: Resource<T>, object: NoInfer<T>, options?: CallOptions): Promise<T> {
    const { name, namespace } = object.metadata;
    const call = { ...at("POST", pathOf(resource, { namespace })), body: object };
    return this.request(`create ${resource.kind} ${keyOf({ name, namespace })}`, call, options);
  }

  /** Replaces the whole object. Fails with a conflict if its resourceVersion is out of date. */
  replace<T extends KubeObject>(
    resource: Resource<T>,
    object: NoInfer<T>,
    options?: WriteOptions,
  ): Promise<T> {
    const call = {
      ...at("PUT", pathOf(resource, object.metadata, options?.subresource)),
      body: object,
    };
    return this.request(`replace ${describeTarget(resource, object.metadata, options)}`, call, options);
  }

  /** Performs a server-side apply: the manager sets and owns the fields in `object`, and drops those that it now omits. */
  apply<T extends KubeObject>(resource: Resource<T>, object: NoInfer<T>, options: ApplyOptions): Promise<T> {
    const { fieldManager, force, subresource } = options;
    const call = {
      ...at("PATCH", pathOf(resource, object.metadata, subresource)),
      query: { fieldManager, force },
      contentType: "application/apply-patch+yaml",
      body: object,
    };
    return this.request(`apply ${describeTarget(resource, object.metadata, options)}`, call, options);
  }

  patch<T extends KubeObject>(
    resource: Resource<T>,
    ref: ObjectName,
    patch: object,
    options: PatchOptions = {},
  ): Promise<T> {
    const { type = "merge", fieldManager, subresource } = options;
    const call = {
      ...at("PATCH", pathOf(resource, ref, subresource)),
      query: { fieldManager },
      contentType: `application/${type === "merge" ? "merge-patch" : "json-patch"}+json`,
      body: patch,
    };
    return this.request(`patch ${describeTarget(resource, ref, options)}`, call, options);
  }

  /** Deletes the object. One with finalizers remains, with a deletionTimestamp, until the last finalizer is removed. */
  async delete(resource: Resource<KubeObject>, ref: ObjectName, options: DeleteOptions = {}): Promise<void> {
    const { propagationPolicy, gracePeriodSeconds, preconditions } = options;
    const body = { propagationPolicy, gracePeriodSeconds, preconditions };
    const call = { ...at("DELETE", pathOf(resource, ref)), body };
    await this.request<AnyObject>(`delete ${resource.kind} ${keyOf(ref)}`, call, options);
  }

  /**
   * Yields watch events until the server closes the watch, which it eventually does without an error. A truncated line, a
   * broken connection, an inactivity timeout and an ERROR event all throw a {@link KubeError}.
   */
  async *watch<T extends KubeObject>(
    resource: Resource<T>,
    options: WatchOptions = {},
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    const { namespace, labelSelector, fieldSelector, resourceVersion, timeoutSeconds } = options;
    const { allowWatchBookmarks } = options;
    const selection = { labelSelector, fieldSelector, resourceVersion };
    const query = { watch: true, ...selection, timeoutSeconds, allowWatchBookmarks };
    const call = { ...at("GET", pathOf(resource, { namespace })), query };
    const operation = `watch ${resource.plural}`;
    using deadline = new Deadline(options.signal, this.#timeoutMs(options));
    try {
      const response = await this.#open(operation, call, deadline.signal);
      deadline.restart(options.inactivityMs ?? 90_000);
      options.onOpen?.();
      const splitter = new LineSplitter();
      for await (const chunk of response) {
        deadline.refresh();
        for (const line of splitter.push(chunk)) yield eventOf<T>(operation, line);
      }
      if (splitter.isInsideLine)
        throw new KubeError(`cannot ${operation}: cut off in the middle of a line`, {});
    } catch (cause) {
      throw this.#explain(operation, cause, options.signal, deadline);
    }
  }

  /**
   * Sends any other request. Returns the parsed JSON, or the text of a response that is not JSON. `operation` appears in error
   * messages, for example "get Node n-1".
   */
  async request<T>(operation: string, call: HttpCall, options: CallOptions = {}): Promise<T> {
    using deadline = new Deadline(options.signal, this.#timeoutMs(options));
    try {
      const open = (): Promise<HttpResponse> => this.#open(operation, call, deadline.signal);
      const response = await retryWhileBusy(open, deadline.signal);
      const text = (await buffer(response)).toString("utf8");
      const isJson = response.headers["content-type"]?.startsWith("application/json") ?? false;
      return (isJson ? JSON.parse(text) : text) as T;
    } catch (cause) {
      throw this.#explain(operation, cause, options.signal, deadline);
    }
  }

  /** Closes the connections. Calls in flight fail. */
  [Symbol.dispose](): void {
    this.#transport.close();
  }

  async #open(operation: string, call: HttpCall, signal: AbortSignal): Promise<HttpResponse> {
    const startedAt = performance.now();
    let status: number | undefined;
    try {
      const response = await this.#transport.open(call, signal);
      status = response.statusCode;
      if (status !== undefined && status >= 200 && status < 300) return response;
      const body = (await buffer(response)).toString("utf8");
      const http = { code: status ?? 0, retryAfter: response.headers["retry-after"] };
      throw errorOfStatus(operation, parseJson(body) ?? { message: body.trim() || undefined }, http);
    } finally {
      const durationMs = performance.now() - startedAt;
      this.#options.onRequest?.({ method: call.method, host: this.#host, status, durationMs });
    }
  }

  #timeoutMs(options: CallOptions): number {
    return options.timeoutMs ?? this.#options.timeoutMs ?? this.timeouts.ms(30_000);
  }

  #explain(operation: string, cause: unknown, signal: AbortSignal | undefined, deadline: Deadline): unknown {
    if (signal?.aborted) return signal.reason;
    if (cause instanceof KubeError) return cause;
    if (deadline.hasExpired) {
      const message = `cannot ${operation}: ${this.#transport.server} stopped responding`;
      return new KubeError(message, { reason: "Timeout" }, { cause });
    }
    return new KubeError(`cannot ${operation}: ${this.#transport.server} is unreachable`, {}, { cause });
  }
}

function at(method: HttpCall["method"], path: string): HttpCall {
  return { method, path };
}

function describeTarget(
  resource: Resource<KubeObject>,
  ref: ObjectName,
  options: WriteOptions | undefined,
): string {
  const prefix = options?.subresource === undefined ? "" : `the ${options.subresource} of `;
  return `${prefix}${resource.kind} ${keyOf(ref)}`;
}

function eventOf<T>(operation: string, line: string): WatchEvent<T> {
  const event = parseJson(line) as WatchEvent<T> | { readonly type: "ERROR"; readonly object: unknown };
  if (typeof event?.type !== "string")
    throw new KubeError(`cannot ${operation}: invalid watch event: ${line.slice(0, 200)}`, {});
  if (event.type === "ERROR") throw errorOfStatus(operation, event.object);
  return event;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
