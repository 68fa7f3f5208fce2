import { chmod, rm } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import {
  findEndpoint,
  LOCAL_API,
  type LocalApiAccess,
  type LocalApiEndpoint,
  type LocalApiFunction,
  type LocalApiName,
  type LocalApiProblem,
} from "@cluster-os/api";
import { describeError, type Logger } from "@cluster-os/std";
import { z } from "zod";
import { PeerApiError } from "../peer-api/protocol.ts";

/** The local API's handlers, by endpoint. The signal aborts when the client disconnects or bootstrap stops. */
export type LocalApiHandlers = { [Name in LocalApiName]: LocalApiFunction<Name, [signal: AbortSignal]> };

export interface LocalApiOptions {
  /** One socket per access level. Permission to open a socket is permission to use its endpoints. */
  readonly sockets: Readonly<Record<LocalApiAccess, string>>;
  readonly handlers: LocalApiHandlers;
  readonly logger: Logger;
}

/**
 * The sockets' modes. They inherit the group of their directory, which the package makes set-group-ID. Connecting to a socket
 * requires write permission on it (unix(7)), so these modes are the only access control.
 */
const MODES = { group: 0o660, root: 0o600 } as const satisfies Record<LocalApiAccess, number>;

const BODY_LIMIT_BYTES = 64 * 1024;

/**
 * Serves the HTTP API through which `cluster-os` and node-agent reach this node's bootstrap. It listens on two Unix sockets: one
 * for root and the group cluster-os, and one for root only. Dispose of it to stop listening.
 */
export async function serveLocalApi(options: LocalApiOptions): Promise<AsyncDisposable> {
  const stopping = new AbortController();
  const listening = new AsyncDisposableStack();
  for (const access of ["group", "root"] as const) {
    const server = createServer(
      { requestTimeout: 10_000 },
      (request, response) => void respond(options, access, request, response, stopping.signal),
    );
    listening.use(await listen(server, options.sockets[access], MODES[access]));
  }
  return {
    [Symbol.asyncDispose]: () => {
      stopping.abort(new Error("bootstrap is stopping"));
      return listening.disposeAsync();
    },
  };
}

async function listen(server: Server, socketPath: string, mode: number): Promise<AsyncDisposable> {
  // A socket left by a killed process would make the bind fail.
  await rm(socketPath, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    // Until its mode is set, the umask restricts it to root.
    server.listen(socketPath, resolve);
  });
  await chmod(socketPath, mode);
  return {
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

async function respond(
  options: LocalApiOptions,
  access: LocalApiAccess,
  request: IncomingMessage,
  response: ServerResponse,
  signal: AbortSignal,
): Promise<void> {
  const send = (status: number, body: unknown): void => {
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  };
  const reject = (status: number, problem: LocalApiProblem): void => send(status, problem);
  try {
    const endpoint = findEndpoint(request.method ?? "", request.url ?? "", access);
    if (typeof endpoint !== "string") return reject(endpoint.status, endpoint.problem);
    const disconnected = new AbortController();
    response.on("close", () => disconnected.abort(new Error("the client closed the connection")));
    send(
      200,
      await dispatch(options.handlers, endpoint, request, AbortSignal.any([signal, disconnected.signal])),
    );
  } catch (error) {
    if (error instanceof PeerApiError) return reject(error.status, { error: describeError(error) });
    if (error instanceof z.ZodError)
      return reject(400, { error: `the request is malformed: ${z.prettifyError(error)}` });
    options.logger.warn("local request failed", { url: request.url, error: describeError(error) });
    reject(503, { error: describeError(error) });
  }
}

async function dispatch(
  handlers: LocalApiHandlers,
  endpoint: LocalApiName,
  request: IncomingMessage,
  signal: AbortSignal,
): Promise<unknown> {
  const { request: schema }: LocalApiEndpoint = LOCAL_API[endpoint];
  const args = schema ? [schema.parse(await readJson(request)), signal] : [signal];
  return (handlers[endpoint] as (...args: unknown[]) => Promise<unknown>)(...args);
}

async function readJson(request: IncomingMessage): Promise<unknown> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of request) {
    size += (part as Buffer).length;
    if (size > BODY_LIMIT_BYTES)
      throw new PeerApiError(413, `the request is larger than the limit of ${BODY_LIMIT_BYTES} bytes`);
    parts.push(part as Buffer);
  }
  try {
    return JSON.parse(Buffer.concat(parts).toString("utf8"));
  } catch (cause) {
    throw new PeerApiError(400, "the request is not JSON", { cause });
  }
}
