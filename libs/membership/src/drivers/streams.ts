import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { hostOf } from "../address.ts";
import { Arrival, frameHeader } from "./arrival.ts";
import type { Complaints } from "./complaints.ts";
import { formatAddress, type Endpoint } from "./endpoint.ts";
import { isIpv6Missing } from "./ipv6.ts";
import { Reception, type Visit } from "./reception.ts";

const TIMEOUT_MS = 10_000;
/** By then it has to be seen whether it can be a message. */
const START_TIMEOUT_MS = 2_000;

const MEGABYTE = 1024 * 1024;
/** Members have room of their own: whatever strangers do, and however many addresses they have, does not take it. */
const MEMBERS = { connections: [16, 128], bytes: [16 * MEGABYTE, 64 * MEGABYTE] } as const;
const STRANGERS = { connections: [4, 64], bytes: [5 * MEGABYTE, 20 * MEGABYTE] } as const;

/** What is known of whoever opens a connection. */
export interface Callers {
  /** Whether a message that begins so is of no use here. */
  refuses(start: Uint8Array): boolean;
  /** Whether a member is at this host, or was when it was last heard. */
  isMemberAt(host: string): boolean;
}

export interface StreamsOptions {
  readonly port: number;
  readonly complaints: Complaints;
  readonly callers: Callers;
  readonly onMessage: (from: string, bytes: Uint8Array) => void;
}

/** The TCP side of the gossip port: one message per connection. */
export class Streams implements AsyncDisposable {
  readonly #options: StreamsOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #members = new Reception(MEMBERS);
  readonly #strangers = new Reception(STRANGERS);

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
    streams.#server.on("error", (error) => options.complaints.hear("accepting connections", error));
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
    const { callers, complaints } = this.#options;
    this.#watch(socket, "receiving over TCP");
    const host = hostOf(formatAddress({ host: socket.remoteAddress ?? "", port: 0 }));
    const visit = (callers.isMemberAt(host) ? this.#members : this.#strangers).admit(host);
    if (visit) {
      socket.on("close", () => visit.leave());
      return this.#receive(socket, host, visit);
    }
    socket.destroy();
    complaints.hear("accepting connections", new Error(`too many connections; rejected one from ${host}`));
  }

  #receive(socket: Socket, host: string, visit: Visit): void {
    const { callers, complaints, onMessage } = this.#options;
    const arrival = new Arrival((start) => callers.refuses(start));
    const judge = (): void => void (arrival.hasBegun || socket.destroy());
    // What came while this process was busy is read first.
    const deadline = setTimeout(() => setImmediate(judge), START_TIMEOUT_MS);
    socket.on("close", () => clearTimeout(deadline));
    socket.on("data", (part: Buffer) => {
      const letter = visit.hold(part.length) ? arrival.take(part) : "refused";
      if (letter === undefined) return;
      socket.destroy();
      if (letter === "refused") return;
      if (letter !== "too long") return onMessage(`${host}:${letter.port}`, letter.bytes);
      // A stranger's garbage begins with any number; a member's does not.
      if (callers.isMemberAt(host))
        complaints.hear(
          "receiving over TCP",
          new Error(`${host} announced a message that exceeds the size limit`),
        );
    });
  }

  /** No connection outlives its time, and none outlives this object. */
  #watch(socket: Socket, doing: string): void {
    this.#sockets.add(socket);
    const deadline = setTimeout(() => socket.destroy(), TIMEOUT_MS);
    socket.on("error", (error) => this.#options.complaints.hear(doing, error));
    socket.on("close", () => {
      clearTimeout(deadline);
      this.#sockets.delete(socket);
    });
  }
}
