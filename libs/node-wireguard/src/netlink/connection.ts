import { ERRNO, NetlinkError, NetlinkFormatError } from "./errors.ts";
import { encodeMessage, NLM_F, NLMSG, readMessages, readOutcome, type NetlinkMessage } from "./message.ts";
import type { NetlinkSocket, OpenNetlink } from "./socket.ts";

/** The kernel normally responds at once. This only guards against a hang. */
const TIMEOUT_MS = 5_000;
/** How often a dump is attempted if it is interrupted, or rejected because another one is in progress. */
const ATTEMPTS = 10;
/** The limit on unrelated messages in one exchange. A socket that delivers more is broken. */
const MAX_STRAYS = 100;

interface Exchange {
  readonly responses: readonly Uint8Array[];
  /** The data changed during the dump, so the result is inconsistent. */
  readonly isInterrupted: boolean;
}

/**
 * Sends requests to the kernel, one at a time. Open a connection for each operation and close it afterwards,
 * so that a response to an abandoned request cannot be mistaken for a later one.
 */
export class NetlinkConnection implements Disposable {
  readonly #socket: NetlinkSocket;
  #sequence = 0;

  constructor(open: OpenNetlink, protocol: number) {
    try {
      this.#socket = open(protocol);
    } catch (error) {
      socketFailed(error);
    }
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }

  /** Sends one request, and returns the payloads of the responses that precede the acknowledgement. */
  async request(type: number, payload: Uint8Array): Promise<readonly Uint8Array[]> {
    return (await this.#exchange(type, NLM_F.ACK, payload)).responses;
  }

  /** Requests a dump, and returns the payloads of all parts of a consistent snapshot. */
  async dump(type: number, payload: Uint8Array): Promise<readonly Uint8Array[]> {
    for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
      const { responses, isInterrupted } = await this.#exchange(type, NLM_F.DUMP, payload).catch(busy);
      if (!isInterrupted) return responses;
    }
    throw new NetlinkError(ERRNO.EBUSY, `it changed while it was read, ${ATTEMPTS} times`);
  }

  async #exchange(type: number, flags: number, payload: Uint8Array): Promise<Exchange> {
    this.#sequence += 1;
    const request = encodeMessage({ type, flags: NLM_F.REQUEST | flags, sequence: this.#sequence, payload });
    await this.#socket.send(request).catch(socketFailed);
    // The request may contain a private key.
    request.fill(0);
    const responses: Uint8Array[] = [];
    let isInterrupted = false;
    for (let strays = 0; strays < MAX_STRAYS;) {
      const datagram = await this.#socket.receive(TIMEOUT_MS).catch(socketFailed);
      if (datagram.length === 0) throw new NetlinkFormatError("an empty response");
      for (const message of readMessages(datagram)) {
        if (message.sequence !== this.#sequence) {
          strays += 1;
          continue;
        }
        isInterrupted ||= (message.flags & NLM_F.DUMP_INTR) !== 0;
        if (isLast(message)) return { responses, isInterrupted };
        if (message.type !== NLMSG.NOOP) responses.push(message.payload);
      }
    }
    throw new NetlinkFormatError("too many responses to other requests");
  }
}

/** Whether a message ends the exchange. Throws if it reports an error. */
function isLast(message: NetlinkMessage): boolean {
  if (message.type !== NLMSG.ERROR && message.type !== NLMSG.DONE) return false;
  const rejection = readOutcome(message);
  if (rejection) throw rejection;
  return true;
}

function busy(error: unknown): Exchange {
  if (error instanceof NetlinkError && (error.errno === ERRNO.EBUSY || error.errno === ERRNO.EINTR))
    return { responses: [], isInterrupted: true };
  throw error;
}

function socketFailed(error: unknown): never {
  const errno = error instanceof Error && "errno" in error ? error.errno : undefined;
  if (typeof errno !== "number") throw error;
  const detail =
    errno === ERRNO.ETIMEDOUT ? `the kernel did not respond within ${TIMEOUT_MS / 1000} s` : undefined;
  throw new NetlinkError(errno, detail, { cause: error });
}
