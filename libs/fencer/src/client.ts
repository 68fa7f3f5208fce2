import { connect } from "node:net";
import { uptime } from "node:os";
import { FencerStatus } from "./status.ts";

/** The fencer did not respond. */
export class FencerError extends Error {
  override readonly name = "FencerError";
}

/**
 * Returns the milliseconds since boot, including suspended time. Deadlines use this clock. The value is rounded down to
 * hundredths of a second, so that a deadline computed from it is never late.
 */
export function bootTimeMs(): number {
  return Math.floor(uptime() * 1000);
}

/** The default time to wait for a response. */
export const FENCER_TIMEOUT_MS = 2000;
/** A response is one short line. */
const RESPONSE_MAX_CHARACTERS = 4096;

/** A client for the fencer's socket. It opens one connection per request, so the fencer may restart between requests. */
export class FencerClient {
  readonly #path: string;
  readonly #timeoutMs: number;

  constructor(path: string, timeoutMs = FENCER_TIMEOUT_MS) {
    this.#path = path;
    this.#timeoutMs = timeoutMs;
  }

  status(signal?: AbortSignal): Promise<FencerStatus> {
    return this.#request("status", signal);
  }

  /**
   * Lets the program run in `epoch` until `deadlineMs` of {@link bootTimeMs}, and starts it if necessary. Compute the deadline
   * from a clock reading taken *before* renewing the lease, so that a delay of the renewal or of this process cannot extend it. A
   * rejected request sets `refused` in the response.
   */
  extend(epoch: number, deadlineMs: number, signal?: AbortSignal): Promise<FencerStatus> {
    return this.#request(`extend ${epoch} ${Math.floor(deadlineMs)}`, signal);
  }

  /** Requests that the program exit, and never starts it again in this epoch or an older one. */
  stop(epoch: number, signal?: AbortSignal): Promise<FencerStatus> {
    return this.#request(`stop ${epoch}`, signal);
  }

  async #request(request: string, signal?: AbortSignal): Promise<FencerStatus> {
    const timeout = AbortSignal.timeout(this.#timeoutMs);
    try {
      const line = await exchange(
        this.#path,
        `${request}\n`,
        signal ? AbortSignal.any([signal, timeout]) : timeout,
      );
      return FencerStatus.parse(JSON.parse(line));
    } catch (cause) {
      signal?.throwIfAborted();
      throw new FencerError(`the fencer at ${this.#path} did not respond to "${request}"`, { cause });
    }
  }
}

function exchange(path: string, request: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path });
    let received = "";
    const settle = (finish: () => void): void => {
      signal.removeEventListener("abort", abort);
      socket.destroy();
      finish();
    };
    const abort = (): void => settle(() => reject(signal.reason as Error));
    if (signal.aborted) return abort();
    signal.addEventListener("abort", abort, { once: true });
    socket.setEncoding("utf8");
    socket.on("connect", () => socket.write(request));
    socket.on("error", (error) => settle(() => reject(error)));
    socket.on("close", () => settle(() => reject(new Error("it closed the connection"))));
    socket.on("data", (text: string) => {
      received += text;
      const end = received.indexOf("\n");
      if (end >= 0) settle(() => resolve(received.slice(0, end)));
      else if (received.length > RESPONSE_MAX_CHARACTERS)
        settle(() => reject(new Error("its response is too long")));
    });
  });
}
