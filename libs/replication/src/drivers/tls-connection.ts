import type { TcpSocketConnectOpts } from "node:net";
import { connect, type ConnectionOptions, type TLSSocket } from "node:tls";
import { backoffMs, describeError } from "@cluster-os/std";
import { systemClock, systemRng } from "@cluster-os/std/drivers";
import type { ReplicaId } from "../manifest.ts";
import { CertificateError } from "./certificate.ts";
import { frame, MAX_MESSAGE_BYTES } from "./frames.ts";
import { HANDSHAKE_MS, peerOf } from "./tls-peer.ts";
import type { Credentials, TlsTransportOptions } from "./tls-options.ts";

const ACK_TIMEOUT_MS = 3_000;
const RECONNECT = { initialMs: 100, maxMs: 2_000, factor: 2 };
/** Limit of the send queue. Messages beyond it are dropped, which the protocol tolerates. */
const MAX_QUEUED_BYTES = 2 * MAX_MESSAGE_BYTES;

/** The outbound connection to one replica. Reconnects on demand, with back-off. */
export class OutboundConnection {
  readonly #to: ReplicaId;
  readonly #options: TlsTransportOptions;
  #socket: TLSSocket | undefined;
  #isSecure = false;
  #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  #failures = 0;
  #notBefore = 0;
  #retry: NodeJS.Timeout | undefined;
  #ackTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(to: ReplicaId, options: TlsTransportOptions) {
    this.#to = to;
    this.#options = options;
  }

  send(bytes: Uint8Array): void {
    if (this.#isClosed || bytes.length > MAX_MESSAGE_BYTES) return;
    if (this.#socket && this.#isSecure) return this.#write(this.#socket, bytes);
    this.#queue.push(bytes);
    this.#queuedBytes += bytes.length;
    while (this.#queuedBytes > MAX_QUEUED_BYTES) this.#queuedBytes -= this.#queue.shift()?.length ?? Infinity;
    this.#connect();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    this.#clearAckTimer();
    this.#socket?.destroy();
  }

  #write(socket: TLSSocket, bytes: Uint8Array): void {
    this.#ackTimer ??= this.#startAckTimer(socket);
    // Drop the message instead of buffering without limit for a peer that does not read. The protocol resends it.
    if (socket.writableLength > MAX_QUEUED_BYTES) return;
    socket.cork();
    for (const part of frame(bytes)) socket.write(part);
    socket.uncork();
  }

  #startAckTimer(socket: TLSSocket): NodeJS.Timeout {
    const { silenceMs = ACK_TIMEOUT_MS, logger } = this.#options;
    const timer = setTimeout(() => {
      // After a process pause, timers fire before pending I/O. Let a received acknowledgement be handled first.
      setImmediate(() => {
        if (this.#ackTimer !== timer) return;
        logger.info("a replica is not responding; reconnecting", { to: this.#to, silenceMs });
        socket.destroy();
      });
    }, silenceMs).unref();
    return timer;
  }

  #clearAckTimer(): void {
    clearTimeout(this.#ackTimer);
    this.#ackTimer = undefined;
  }

  #connect(): void {
    const { credentials, addressOf } = this.#options;
    if (this.#socket || this.#retry || this.#isClosed) return;
    const wait = this.#notBefore - systemClock.now();
    if (wait > 0) {
      this.#retry = setTimeout(() => {
        this.#retry = undefined;
        if (this.#queue.length > 0) this.#connect();
      }, wait);
      this.#retry.unref();
      return;
    }
    const own = credentials();
    const address = addressOf(this.#to);
    if (own && address) this.#dial(own, address);
    else this.#failed();
  }

  #dial(own: Credentials, address: { readonly host: string; readonly port: number }): void {
    const connection: ConnectionOptions & TcpSocketConnectOpts = {
      ...address,
      localAddress: this.#options.host,
      key: own.keyPem,
      cert: own.certificatePem,
      minVersion: "TLSv1.3",
      rejectUnauthorized: false,
    };
    const socket = connect(connection).setNoDelay();
    this.#socket = socket;
    const deadline = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
    socket.on("error", (error) => {
      this.#options.logger.debug("a replica is unreachable", { to: this.#to, error: describeError(error) });
    });
    socket.on("close", () => {
      clearTimeout(deadline);
      this.#clearAckTimer();
      this.#socket = undefined;
      this.#isSecure = false;
      this.#failed();
    });
    socket.once("secureConnect", () => {
      clearTimeout(deadline);
      this.#secured(socket, own);
    });
  }

  #secured(socket: TLSSocket, own: Credentials): void {
    try {
      const peer = peerOf(socket, own, socket.remoteAddress ?? "", this.#options);
      if (peer !== this.#to)
        throw new CertificateError(
          `expected ${this.#to} at this address, but the certificate is for ${peer}`,
        );
    } catch (error) {
      this.#options.logger.warn("closed the connection to a replica", {
        to: this.#to,
        error: describeError(error),
      });
      return void socket.destroy();
    }
    socket.on("data", () => this.#clearAckTimer());
    this.#isSecure = true;
    this.#failures = 0;
    this.#queuedBytes = 0;
    for (const bytes of this.#queue.splice(0)) this.#write(socket, bytes);
  }

  #failed(): void {
    this.#failures += 1;
    this.#notBefore = systemClock.now() + backoffMs(RECONNECT, this.#failures, systemRng);
    // The queued messages will be stale by the next attempt. The protocol resends them.
    this.#queue = [];
    this.#queuedBytes = 0;
  }
}
