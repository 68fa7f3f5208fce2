import { createServer, type Server, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { describeError } from "@cluster-os/std";
import type { ReplicaId } from "../manifest.ts";
import type { MessageListener, Transport } from "../transport.ts";
import { FrameReader } from "./frames.ts";
import { OutboundConnection } from "./tls-connection.ts";
import { HANDSHAKE_MS, peerOf } from "./tls-peer.ts";
import type { TlsTransportOptions } from "./tls-options.ts";

/** The receiver's acknowledgement of any received data, whether or not it completes a message. */
const ACK = Uint8Array.of(0);
const MAX_CONNECTIONS = 128;

/**
 * Opens a mutual TLS 1.3 transport. Each node sends on the connections that it opened and receives on those that it accepted.
 * Only acknowledgement bytes travel in the other direction. As in the peer API, a peer must both present its certificate and
 * connect from its own mesh address.
 */
export async function openTlsTransport(options: TlsTransportOptions): Promise<Transport & AsyncDisposable> {
  const transport = new TlsTransport(options);
  await transport.open();
  return transport;
}

class TlsTransport implements Transport, AsyncDisposable {
  readonly #options: TlsTransportOptions;
  readonly #server: Server;
  readonly #listeners = new Set<MessageListener>();
  readonly #sockets = new Set<Socket>();
  /** The inbound connection of each replica. */
  readonly #inbound = new Map<ReplicaId, TLSSocket>();
  readonly #outbound = new Map<ReplicaId, OutboundConnection>();

  constructor(options: TlsTransportOptions) {
    this.#options = options;
    this.#server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#server.maxConnections = MAX_CONNECTIONS;
  }

  async open(): Promise<void> {
    const { host, port, logger } = this.#options;
    await new Promise<void>((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen({ host, port }, () => {
        this.#server.off("error", reject);
        resolve();
      });
    });
    this.#server.on("error", (error) =>
      logger.error("replicas cannot connect", { error: describeError(error) }),
    );
  }

  send(to: ReplicaId, bytes: Uint8Array): void {
    let connection = this.#outbound.get(to);
    if (!connection) this.#outbound.set(to, (connection = new OutboundConnection(to, this.#options)));
    connection.send(bytes);
  }

  listen(listener: MessageListener): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const connection of this.#outbound.values()) connection.close();
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #accept(socket: Socket): void {
    const { logger, credentials } = this.#options;
    this.#sockets.add(socket);
    socket.on("close", () => this.#sockets.delete(socket));
    socket.on("error", () => socket.destroy());
    const own = credentials();
    if (!own) return void socket.destroy();
    const remoteAddress = socket.remoteAddress ?? "";
    const secured = new TLSSocket(socket, {
      isServer: true,
      key: own.keyPem,
      cert: own.certificatePem,
      minVersion: "TLSv1.3",
      requestCert: true,
      // `peerOf` verifies the issuer, subject and address below.
      rejectUnauthorized: false,
    });
    const deadline = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
    secured.on("close", () => clearTimeout(deadline));
    secured.on("error", (error) => {
      logger.debug("a replica's connection closed", { remoteAddress, error: describeError(error) });
      socket.destroy();
    });
    secured.once("secure", () => {
      clearTimeout(deadline);
      try {
        this.#receive(secured, peerOf(secured, own, remoteAddress, this.#options));
      } catch (error) {
        logger.warn("connection refused", { remoteAddress, error: describeError(error) });
        socket.destroy();
      }
    });
  }

  #receive(secured: TLSSocket, from: ReplicaId): void {
    // The peer has abandoned its previous connection, whose close may never have arrived.
    this.#inbound.get(from)?.destroy();
    this.#inbound.set(from, secured);
    secured.on("close", () => {
      if (this.#inbound.get(from) === secured) this.#inbound.delete(from);
    });
    const reader = new FrameReader();
    secured.on("data", (part: Buffer) => {
      // An acknowledgement that is still queued covers this data too.
      if (secured.writableLength === 0) secured.write(ACK);
      try {
        for (const message of reader.push(part))
          for (const listener of this.#listeners) listener(from, message);
      } catch (error) {
        this.#options.logger.warn("connection dropped", { from, error: describeError(error) });
        secured.destroy();
      }
    });
  }
}
