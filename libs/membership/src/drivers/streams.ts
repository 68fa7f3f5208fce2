import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { hostOf } from "../address.ts";
import { FrameReader, frameHeader } from "./frame-reader.ts";
import type { NetworkErrorLog } from "./network-error-log.ts";
import { formatAddress, type Endpoint } from "./endpoint.ts";
import { isIpv6Missing } from "./ipv6.ts";
import { ConnectionLimiter, type ConnectionSlot } from "./connection-limiter.ts";

const TIMEOUT_MS = 10_000;
/** The deadline for receiving a valid message prefix. */
const START_TIMEOUT_MS = 2_000;

const MEGABYTE = 1024 * 1024;
/** Members have separate limits, which non-members cannot exhaust with any number of addresses. */
const MEMBERS = { connections: [16, 128], bytes: [16 * MEGABYTE, 64 * MEGABYTE] } as const;
const NON_MEMBERS = { connections: [4, 64], bytes: [5 * MEGABYTE, 20 * MEGABYTE] } as const;

/** Classifies incoming connections. */
export interface Callers {
  /** Whether to reject a message that starts with these bytes. */
  refuses(start: Uint8Array): boolean;
  /** Whether this host is a member's last known address. */
  isMemberAt(host: string): boolean;
}

export interface StreamsOptions {
  readonly port: number;
  readonly errorLog: NetworkErrorLog;
  readonly callers: Callers;
  readonly onMessage: (from: string, bytes: Uint8Array) => void;
}

/** The TCP side of the gossip port: one message per connection. */
export class Streams implements AsyncDisposable {
  readonly #options: StreamsOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #members = new ConnectionLimiter(MEMBERS);
  readonly #nonMembers = new ConnectionLimiter(NON_MEMBERS);

  private constructor(options: StreamsOptions) {
    this.#options = options;
    this.#server = createServer((socket) => this.#admit(socket));
  }

  static async open(options: StreamsOptions): Promise<Streams> {
    const streams = new Streams(options);
    try {
      await streams.#listen("::");
    } catch (error) {
      if (!isIpv6Missing(error)) throw error;
      await streams.#listen("0.0.0.0");
    }
    streams.#server.on("error", (error) => options.errorLog.report("accepting connections", error));
    return streams;
  }

  send(to: Endpoint, bytes: Uint8Array): void {
    const socket = connect({ host: to.host, port: to.port });
    this.#watch(socket, "sending over TCP");
    socket.write(frameHeader(bytes.length, this.#options.port));
    socket.end(bytes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #listen(host: string): Promise<void> {
    await once(this.#server.listen({ host, port: this.#options.port }), "listening");
  }

  #admit(socket: Socket): void {
    const { callers, errorLog: complaints } = this.#options;
    this.#watch(socket, "receiving over TCP");
    const host = hostOf(formatAddress({ host: socket.remoteAddress ?? "", port: 0 }));
    const slot = (callers.isMemberAt(host) ? this.#members : this.#nonMembers).admit(host);
    if (slot) {
      socket.on("close", () => slot.release());
      return this.#receive(socket, host, slot);
    }
    socket.destroy();
    complaints.report("accepting connections", new Error(`too many connections; rejected one from ${host}`));
  }

  #receive(socket: Socket, host: string, slot: ConnectionSlot): void {
    const { callers, errorLog: complaints, onMessage } = this.#options;
    const reader = new FrameReader((start) => callers.refuses(start));
    const closeIfNoPrefix = (): void => void (reader.hasValidPrefix || socket.destroy());
    // setImmediate lets data that arrived while this process was busy be read first.
    const deadline = setTimeout(() => setImmediate(closeIfNoPrefix), START_TIMEOUT_MS);
    socket.on("close", () => clearTimeout(deadline));
    socket.on("data", (part: Buffer) => {
      const frame = slot.reserve(part.length) ? reader.take(part) : "rejected";
      if (frame === undefined) return;
      socket.destroy();
      if (frame === "rejected") return;
      if (frame !== "too long") return onMessage(`${host}:${frame.port}`, frame.bytes);
      // Garbage from a non-member can start with any length. Only a member's is worth logging.
      if (callers.isMemberAt(host))
        complaints.report(
          "receiving over TCP",
          new Error(`${host} announced a message that exceeds the size limit`),
        );
    });
  }

  /** Closes the connection after the timeout, or when this object is disposed. */
  #watch(socket: Socket, doing: string): void {
    this.#sockets.add(socket);
    const deadline = setTimeout(() => socket.destroy(), TIMEOUT_MS);
    socket.on("error", (error) => this.#options.errorLog.report(doing, error));
    socket.on("close", () => {
      clearTimeout(deadline);
      this.#sockets.delete(socket);
    });
  }
}
