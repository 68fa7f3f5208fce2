/** The HTTP side of the accounts service. Request bodies hold secrets, so no part of one is logged or quoted. */
import { createServer, type IncomingMessage, type Server } from "node:http";
import { describeError, type Logger } from "@cluster-os/std";
import type { CallerCheck } from "./caller.ts";
import { Rejection } from "./rejection.ts";

const MAX_BODY_BYTES = 8192;
/** Holds the largest file that the key reader accepts, in base64. */
const MAX_KEYS_BODY_BYTES = 100_000;

/** `route` is the method and the path. Text is sent as a PEM file, anything else as JSON. */
export type Router = (route: string, body: unknown) => Promise<object | string>;

export function createAccountsServer(
  caller: Pick<CallerCheck, "require">,
  router: Router,
  logger: Logger,
): Server {
  const handle = async (request: IncomingMessage): Promise<object | string> => {
    await caller.require(request.headers.authorization);
    const [path = ""] = (request.url ?? "").split("?");
    const maxBytes = path.endsWith("/ssh-keys") ? MAX_KEYS_BODY_BYTES : MAX_BODY_BYTES;
    return router(`${request.method ?? ""} ${path}`, await readJson(request, maxBytes));
  };
  const rejectionOf = (error: unknown): Rejection => {
    if (error instanceof Rejection) return error;
    logger.warn("cannot respond to the hub", { error: describeError(error) });
    return new Rejection(503, "The cluster's accounts cannot be reached right now. Try again in a minute.");
  };
  return createServer({ requestTimeout: 15_000, headersTimeout: 10_000 }, (request, response) => {
    const send = (status: number, body: object | string): void => {
      const isPem = typeof body === "string";
      response.statusCode = status;
      response.setHeader("content-type", isPem ? "application/x-pem-file" : "application/json");
      response.setHeader("cache-control", "no-store");
      // The next request then goes to a live replica.
      response.setHeader("connection", "close");
      response.end(isPem ? body : JSON.stringify(body));
    };
    handle(request).then(
      (body) => send(200, body),
      (error: unknown) => {
        const { status, message, retryAfterS } = rejectionOf(error);
        if (retryAfterS !== undefined) response.setHeader("retry-after", retryAfterS);
        send(status, { message });
      },
    );
  });
}

async function readJson(request: IncomingMessage, maxBytes: number): Promise<unknown> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > maxBytes) throw new Rejection(413, `The request is larger than ${maxBytes} bytes.`);
  }
  try {
    return bytes.length === 0 ? undefined : JSON.parse(bytes.toString("utf8"));
  } catch {
    throw new Rejection(400, "The request is not valid JSON.");
  }
}
