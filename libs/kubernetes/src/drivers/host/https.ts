import { createWriteStream } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import type { DownloadTarget, HttpsRequest, HttpsResponse } from "./host.ts";

/** Idle timeout of keep-alive connections, in milliseconds. It exceeds the interval of status checks at any scale. */
const IDLE_MS = 60_000;
const keepAliveAgent = new Agent({ keepAlive: true, timeout: IDLE_MS });

/**
 * Sends one HTTPS request on a new connection, so that it follows the balancer's current routing. Only requests marked `isLook`
 * share keep-alive connections.
 */
export async function requestHttps(options: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse> {
  const incoming = await exchange(options, signal);
  return { status: incoming.statusCode ?? 0, body: await text(incoming) };
}

/** Streams a large response line by line to a temporary file, and renames the file when it is complete. */
export async function downloadHttps(
  options: HttpsRequest,
  target: DownloadTarget,
  signal: AbortSignal,
): Promise<void> {
  await saveLines(await exchange(options, signal), target);
}

/** Writes the decoded lines of a response to `path`. Throws unless the status is 200. */
export async function saveLines(incoming: IncomingMessage, { path, decode }: DownloadTarget): Promise<void> {
  if (incoming.statusCode !== 200)
    throw new Error(
      `the server returned HTTP ${incoming.statusCode}: ${(await text(incoming)).slice(0, 300)}`,
    );
  await mkdir(dirname(path), { recursive: true });
  const temporary = `${path}.draft`;
  await rm(temporary, { force: true });
  try {
    const lines = createInterface({ input: incoming, crlfDelay: Infinity });
    await pipeline(
      async function* () {
        for await (const line of lines) if (line !== "") yield decode(line);
        // readline reports no error if its input is truncated.
        if (!incoming.complete) throw new Error("the response was cut off");
      },
      createWriteStream(temporary, { mode: 0o600, flush: true }),
    );
    await rename(temporary, path);
  } finally {
    await rm(temporary, { force: true });
  }
}

function isReset(error: NodeJS.ErrnoException): boolean {
  return error.code === "ECONNRESET" || error.code === "EPIPE";
}

function exchange(options: HttpsRequest, signal: AbortSignal): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const outgoing = request(
      options.url,
      {
        method: options.method,
        agent: options.isLook ? keepAliveAgent : false,
        ca: options.ca,
        ...(options.client && { cert: options.client.certificate, key: options.client.key }),
        headers: {
          accept: "application/json",
          ...(options.body !== undefined && {
            "content-type": options.contentType ?? "application/json",
            "content-length": Buffer.byteLength(options.body),
          }),
        },
        signal: AbortSignal.any([signal, AbortSignal.timeout(options.timeoutMs)]),
      },
      resolve,
    );
    outgoing.on("error", (cause) => {
      // The server closed the reused connection or has restarted. That does not show its current state, so retry.
      if (outgoing.reusedSocket && isReset(cause)) resolve(exchange(options, signal));
      else reject(new Error(`${options.method} ${options.url} got no response: ${cause.message}`, { cause }));
    });
    outgoing.end(options.body);
  });
}
