import type { NodeProtocol, NodeProtocolEffect, NodeProtocolInput } from "@cluster-os/formation";
import { describeError, type Clock, type Logger } from "@cluster-os/std";
import type { StateFile } from "./state-file.ts";

/** Effects that are neither disk nor network. */
export type OuterEffect = Exclude<NodeProtocolEffect, { kind: "persist" | "send" | "multicast" }>;

/** The protocol's outputs: disk, network and events. */
export interface ProtocolOutlets {
  readonly stateFile: Pick<StateFile, "write">;
  readonly send: (effect: Extract<NodeProtocolEffect, { kind: "send" }>) => void;
  readonly multicast: (bytes: Uint8Array) => void;
  /** Called after the preceding effects have been executed. */
  readonly notify: (effect: OuterEffect) => void;
}

/** Datagrams beyond this queue length are dropped, as on any network. The queue does not drain while the disk is full. */
const MAX_QUEUED = 1_024;
/** The limit on the queue's size. A datagram has about a kilobyte, but a message from a stream has up to four megabytes. */
const MAX_QUEUED_BYTES = 16 * 1024 * 1024;

/**
 * Runs a NodeProtocol on a real host: one input at a time, with its effects in order. A `persist` effect reaches the disk before
 * any later message is sent, which the protocol's safety depends on. While the disk is full, the node therefore sends nothing.
 */
export class ProtocolDriver implements AsyncDisposable {
  readonly #protocol: NodeProtocol;
  readonly #outlets: ProtocolOutlets;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #queue: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  readonly #stopping = new AbortController();
  #waiting = 0;
  #waitingBytes = 0;

  constructor(options: { protocol: NodeProtocol; outlets: ProtocolOutlets; clock: Clock; logger: Logger }) {
    this.#protocol = options.protocol;
    this.#outlets = options.outlets;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /** Passes an input to the protocol. Resolves once its effects have been executed. */
  feed(input: NodeProtocolInput): Promise<void> {
    const bytes = input.kind === "datagram" ? input.bytes.length : 0;
    const isFull = this.#waiting >= MAX_QUEUED || this.#waitingBytes + bytes > MAX_QUEUED_BYTES;
    if (input.kind === "datagram" && isFull) return Promise.resolve();
    this.#waiting += 1;
    this.#waitingBytes += bytes;
    this.#queue = this.#queue
      .then(() => this.#step(input))
      .finally(() => {
        this.#waiting -= 1;
        this.#waitingBytes -= bytes;
      });
    return this.#queue;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new Error("bootstrap is stopping"));
    clearTimeout(this.#timer);
    await this.#queue;
  }

  async #step(input: NodeProtocolInput): Promise<void> {
    if (this.#stopping.signal.aborted) return;
    try {
      for (const effect of this.#protocol.step(input, this.#clock.now())) await this.#execute(effect);
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      // This is a bug, and the step's effects may be incomplete. Exit, so that systemd restarts from the state on disk.
      this.#logger.error("protocol stopped", { input: input.kind, error: describeError(error) });
      this.#stopping.abort(error);
      process.exitCode = 1;
      process.kill(process.pid, "SIGTERM");
      return;
    }
    this.#schedule();
  }

  async #execute(effect: NodeProtocolEffect): Promise<void> {
    switch (effect.kind) {
      case "persist":
        return this.#outlets.stateFile.write(effect.state, this.#stopping.signal);
      case "send":
        return this.#outlets.send(effect);
      case "multicast":
        return this.#outlets.multicast(effect.bytes);
      default:
        return this.#outlets.notify(effect);
    }
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#stopping.signal.aborted) return;
    const waitMs = Math.max(0, this.#protocol.wakeAt - this.#clock.now());
    // A Node.js timer cannot run longer than 2^31 ms.
    this.#timer = setTimeout(() => void this.feed({ kind: "wake" }), Math.min(waitMs, 2 ** 31 - 1));
  }
}
