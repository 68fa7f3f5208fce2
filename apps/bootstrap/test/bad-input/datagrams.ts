import { createSocket, type Socket } from "node:dgram";
import type { Rng } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { mutated } from "./corpus.ts";

/** A batch of this size fits the gossip port's receive buffer, so the kernel drops no datagram. */
const BATCH_SIZE = 500;
const TIMEOUT_MS = 20_000;

/** Sends mutated datagrams as fast as the agent receives them. */
export class DatagramSender implements AsyncDisposable {
  readonly #socket: Socket;
  readonly #port: number;

  private constructor(socket: Socket, port: number) {
    this.#socket = socket;
    this.#port = port;
  }

  static async open(port: number): Promise<DatagramSender> {
    const socket = createSocket("udp4");
    await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
    return new DatagramSender(socket, port);
  }

  async send(options: {
    readonly messages: readonly Uint8Array[];
    readonly rng: Rng;
    readonly count: number;
    readonly received: () => Promise<number>;
  }): Promise<void> {
    const { messages, rng, count, received } = options;
    for (let sent = 0; sent < count; sent += BATCH_SIZE) {
      const before = await received();
      const size = Math.min(BATCH_SIZE, count - sent);
      for (let at = 0; at < size; at += 1) this.#socket.send(mutated(rng, messages), this.#port, "127.0.0.1");
      const deadline = performance.now() + TIMEOUT_MS;
      while ((await received()) < before + size) {
        if (performance.now() > deadline)
          throw new Error("datagrams were dropped, or the agent did not read them");
        await delay(1);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise<void>((resolve) => this.#socket.close(() => resolve()));
  }
}
