import {
  Agent as HttpAgent,
  request as httpRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
} from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { Connection } from "./connection.ts";

/** The idle time before the kernel probes a connection. It gives up ten seconds later. */
const KEEP_ALIVE_MS = 15_000;

export interface HttpCall {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Has a leading slash and no query. */
  readonly path: string;
  /** Undefined values are omitted. */
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>> | undefined;
  /** Serialized as JSON. */
  readonly body?: unknown;
  readonly contentType?: string | undefined;
}

/** A response whose body is still to be read. */
export interface HttpResponse extends AsyncIterable<Buffer> {
  readonly statusCode?: number | undefined;
  readonly headers: IncomingHttpHeaders;
}

/** Sends a client's HTTP requests. */
export interface HttpTransport {
  /** The server's URL, for error messages. */
  readonly server: string;
  open(call: HttpCall, signal: AbortSignal): Promise<HttpResponse>;
  close(): void;
}

/**
 * HTTP/1.1 over keep-alive connections. Each call has a connection to itself, so a watch never blocks other calls and a broken
 * connection fails only one call.
 */
export class Transport implements HttpTransport {
  readonly server: string;
  readonly #connection: Connection;
  readonly #agent: HttpAgent;
  readonly #request: typeof httpsRequest;
  readonly #userAgent: string;

  constructor(connection: Connection, userAgent: string) {
    this.server = connection.server.replace(/\/+$/, "");
    this.#connection = connection;
    this.#userAgent = userAgent;
    const isPlain = new URL(connection.server).protocol === "http:";
    this.#request = isPlain ? httpRequest : httpsRequest;
    const { ca, serverName, credentials } = connection;
    const certificate = credentials !== undefined && "cert" in credentials ? credentials : {};
    const keepAlive = { keepAlive: true, keepAliveMsecs: KEEP_ALIVE_MS };
    this.#agent = isPlain
      ? new HttpAgent(keepAlive)
      : new HttpsAgent({
          ...keepAlive,
          ...certificate,
          ...(ca !== undefined && { ca }),
          ...(serverName !== undefined && { servername: serverName }),
        });
  }

  /** Resolves when the response headers arrive, whatever the status. Rejects with node:http's error if none arrive. */
  async open(call: HttpCall, signal: AbortSignal): Promise<IncomingMessage> {
    const content = call.body === undefined ? undefined : JSON.stringify(call.body);
    const headers = await this.#headers(call, content);
    const first = await this.#send(call, content, headers, signal);
    if (!(first instanceof StaleConnection)) return first;
    const second = await this.#send(call, content, headers, signal);
    if (second instanceof StaleConnection) throw second.cause;
    return second;
  }

  close(): void {
    this.#agent.destroy();
  }

  async #headers(call: HttpCall, content: string | undefined): Promise<Record<string, string | number>> {
    const { credentials } = this.#connection;
    return {
      accept: "application/json",
      "user-agent": this.#userAgent,
      ...(content !== undefined && {
        "content-type": call.contentType ?? "application/json",
        "content-length": Buffer.byteLength(content),
      }),
      ...(credentials !== undefined &&
        "token" in credentials && { authorization: `Bearer ${await credentials.token()}` }),
    };
  }

  #send(
    call: HttpCall,
    content: string | undefined,
    headers: Record<string, string | number>,
    signal: AbortSignal,
  ): Promise<IncomingMessage | StaleConnection> {
    const url = `${this.server}${call.path}${queryOf(call.query)}`;
    return new Promise((resolve, reject) => {
      const request = this.#request(url, { method: call.method, headers, signal, agent: this.#agent });
      request.once("response", resolve);
      // The agent does this only for idle connections. A quiet watch needs it to notice a host that has vanished.
      if (!request.reusedSocket) request.once("socket", (socket) => socket.setKeepAlive(true, KEEP_ALIVE_MS));
      request.on("error", (cause: NodeJS.ErrnoException) => {
        // The server closed an idle connection just as it was reused, so it probably never saw the request. POST is not retried:
        // if the server did see it, a retry would create the object twice.
        const isStale = request.reusedSocket && cause.code === "ECONNRESET" && call.method !== "POST";
        if (isStale && !signal.aborted) resolve(new StaleConnection(cause));
        else reject(cause);
      });
      request.end(content);
    });
  }
}

class StaleConnection {
  readonly cause: Error;

  constructor(cause: Error) {
    this.cause = cause;
  }
}

/** The query string with its question mark, or an empty string. */
export function queryOf(query: HttpCall["query"]): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(query ?? {}))
    if (value !== undefined) params.set(name, String(value));
  return params.size === 0 ? "" : `?${params.toString()}`;
}
