import { createSocket, type Socket } from "node:dgram";
import { isIPv6 } from "node:net";
import type { NetworkErrorLog } from "./network-error-log.ts";
import { formatAddress, type Endpoint } from "./endpoint.ts";
import { broadcastAddress, type NetworkInterface } from "./interfaces.ts";
import { isIpv6Missing } from "./ipv6.ts";

/** The multicast groups for beacons. The IPv6 group works without any configured address. */
const GROUP_V6 = "ff02::c05";
const GROUP_V4 = "239.77.86.86";

/** Buffers the datagrams of a join storm while this process is busy. */
const RECEIVE_BUFFER_BYTES = 1 << 20;

export interface DatagramsOptions {
  readonly port: number;
  readonly errorLog: NetworkErrorLog;
  readonly onDatagram: (from: string, bytes: Uint8Array) => void;
}

/**
 * The UDP side of the gossip port. One socket per address family receives everything. Each IPv4 address also
 * has its own socket, because the outgoing multicast interface is set per socket and not per datagram.
 */
export class Datagrams implements AsyncDisposable {
  readonly #options: DatagramsOptions;
  /** Undefined on a kernel without IPv6. */
  readonly #v6: Socket | undefined;
  readonly #v4: Socket;
  /** By {@link linkOf}. */
  readonly #senders = new Map<string, Socket>();
  /** The links on which the group was joined: interface names for IPv6, {@link linkOf} for IPv4. */
  readonly #joined = new Set<string>();
  #interfaces: readonly NetworkInterface[] = [];

  private constructor(options: DatagramsOptions, v6: Socket | undefined, v4: Socket) {
    this.#options = options;
    this.#v6 = v6;
    this.#v4 = v4;
  }

  static async open(options: DatagramsOptions): Promise<Datagrams> {
    const v6 = await bindIpv6(options);
    const v4 = await bind(createSocket({ type: "udp4", reuseAddr: true }), "0.0.0.0", options).catch(
      (error: unknown) => {
        v6?.close();
        throw error;
      },
    );
    return new Datagrams(options, v6, v4);
  }

  send(to: Endpoint, bytes: Uint8Array): void {
    const socket = isIPv6(to.host) ? this.#v6 : this.#v4;
    if (socket) this.#transmit(socket, bytes, to.port, to.host);
  }

  /**
   * Sends on every interface to the IPv6 group, the IPv4 group and, in case multicast is filtered, the
   * broadcast address.
   */
  multicast(bytes: Uint8Array): void {
    const { port } = this.#options;
    for (const { name, addresses } of this.#interfaces) {
      if (this.#v6 && addresses.some(({ family }) => family === "IPv6"))
        this.#transmit(this.#v6, bytes, port, `${GROUP_V6}%${name}`);
      for (const { address, cidr, family } of addresses) {
        const sender = family === "IPv4" ? this.#senders.get(linkOf(name, address)) : undefined;
        if (!sender) continue;
        this.#transmit(sender, bytes, port, GROUP_V4);
        const broadcast = broadcastAddress(cidr);
        if (broadcast !== undefined) this.#transmit(sender, bytes, port, broadcast);
      }
    }
  }

  /** Updates the group memberships and sockets for the current interfaces. */
  async use(interfaces: readonly NetworkInterface[]): Promise<void> {
    this.#interfaces = interfaces;
    const links = interfaces.filter(({ addresses }) => addresses.some(({ family }) => family === "IPv6"));
    const v4 = new Map(
      interfaces.flatMap(({ name, addresses }) =>
        addresses
          .filter(({ family }) => family === "IPv4")
          .map(({ address }) => [linkOf(name, address), address] as const),
      ),
    );
    const present = new Set([...links.map(({ name }) => name), ...v4.keys()]);
    for (const gone of [...this.#joined].filter((one) => !present.has(one))) this.#joined.delete(gone);
    for (const { name } of links) this.#join(name, () => this.#v6?.addMembership(GROUP_V6, `::%${name}`));
    for (const [link, address] of v4) this.#join(link, () => this.#v4.addMembership(GROUP_V4, address));
    await this.#syncSenders(v4);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const sockets = [this.#v6, this.#v4, ...this.#senders.values()].filter((socket) => socket !== undefined);
    await Promise.all(sockets.map((socket) => new Promise<void>((resolve) => socket.close(() => resolve()))));
  }

  #join(link: string, join: () => void): void {
    if (this.#joined.has(link)) return;
    try {
      join();
      this.#joined.add(link);
    } catch (error) {
      // The kernel keeps a membership while an interface is briefly absent, and then reports EADDRINUSE.
      if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") this.#joined.add(link);
      else this.#options.errorLog.report("joining a multicast group", error);
    }
  }

  async #syncSenders(addresses: ReadonlyMap<string, string>): Promise<void> {
    for (const [link, socket] of this.#senders) {
      if (addresses.has(link)) continue;
      this.#senders.delete(link);
      socket.close();
    }
    for (const [link, address] of addresses) {
      if (this.#senders.has(link)) continue;
      try {
        const socket = await bind(createSocket({ type: "udp4", reuseAddr: true }), address, this.#options);
        socket.setMulticastInterface(address);
        socket.setMulticastTTL(1);
        socket.setBroadcast(true);
        this.#senders.set(link, socket);
      } catch (error) {
        this.#options.errorLog.report("opening a socket for an address", error);
      }
    }
  }

  #transmit(socket: Socket, bytes: Uint8Array, port: number, host: string): void {
    const logError = (error: unknown): void => this.#options.errorLog.report("sending a datagram", error);
    try {
      socket.send(bytes, port, host, (error) => {
        if (error) logError(error);
      });
    } catch (error) {
      logError(error);
    }
  }
}

/** The kernel looks up an address's interface only once, and the address can move to another, such as a VLAN. */
function linkOf(name: string, address: string): string {
  return `${address}%${name}`;
}

async function bindIpv6(options: DatagramsOptions): Promise<Socket | undefined> {
  const socket = createSocket({ type: "udp6", ipv6Only: true, reuseAddr: true });
  try {
    return await bind(socket, "::", options);
  } catch (error) {
    socket.close();
    if (isIpv6Missing(error)) return undefined;
    throw error;
  }
}

/** Binds the socket and starts receiving. */
async function bind(socket: Socket, address: string, options: DatagramsOptions): Promise<Socket> {
  await new Promise<void>((resolve, reject) => {
    socket.once("error", reject);
    socket.bind({ address, port: options.port }, () => {
      socket.off("error", reject);
      resolve();
    });
  });
  socket.on("error", (error) => options.errorLog.report("receiving datagrams", error));
  socket.on("message", (bytes, { address: host, port }) =>
    options.onDatagram(formatAddress({ host, port }), bytes),
  );
  socket.setRecvBufferSize(RECEIVE_BUFFER_BYTES);
  return socket;
}
