import type { Logger } from "@cluster-os/std";
import type { Address } from "../table/member.ts";
import { NetworkErrorLog } from "./network-error-log.ts";
import { Datagrams } from "./datagrams.ts";
import { parseAddress } from "./endpoint.ts";
import { readInterfaces, type NetworkInterface } from "./interfaces.ts";
import { Streams, type Callers } from "./streams.ts";

export interface NetworkOptions {
  readonly port: number;
  readonly logger: Logger;
  /** Called for every message that arrives at the port. `from` is the reply address. `byStream` is set for TCP. */
  readonly onDatagram: (from: Address, bytes: Uint8Array, byStream?: true) => void;
  /** Classifies incoming TCP connections. UDP datagrams reach `onDatagram` regardless of their sender. */
  readonly callers: Callers;
  /** Whether to use the interface with this name. */
  readonly isWanted: (name: string) => boolean;
  /** Subscribes to changes of interfaces and addresses. Without it, they are polled every two seconds. */
  readonly interfacesChanged?: (fire: () => void) => Disposable;
}

export interface Network extends AsyncDisposable {
  /** Sends a message without a delivery guarantee, over TCP if it is large. Errors are logged once per kind and never thrown. */
  send(to: Address, bytes: Uint8Array, options?: { readonly byStream?: true | undefined }): void;
  /** Sends to all listeners on this host's links, including the sender itself. */
  multicast(bytes: Uint8Array): void;
  interfaces(): readonly NetworkInterface[];
}

/** Larger messages use TCP. This size needs no fragmentation on any path, including WireGuard and PPPoE. */
const LARGEST_DATAGRAM_BYTES = 1_200;
/** The scan period without change events. A new link is detected within this time. */
const RESCAN_MS = 2_000;
/** With change events, a periodic scan only retries what failed. */
const RESYNC_MS = 50_000;

/** Opens the gossip port for UDP and TCP on every usable interface, and tracks added and removed interfaces. */
export async function openNetwork(options: NetworkOptions): Promise<Network> {
  const { port, callers, onDatagram, interfacesChanged } = options;
  const complaints = new NetworkErrorLog(options.logger);
  // If a later step fails, the sockets that are already open are closed.
  await using opened = new AsyncDisposableStack();
  const datagrams = opened.use(await Datagrams.open({ port, errorLog: complaints, onDatagram }));
  const onMessage = (from: Address, bytes: Uint8Array): void => onDatagram(from, bytes, true);
  const streams = opened.use(await Streams.open({ port, errorLog: complaints, callers, onMessage }));
  let interfaces: readonly NetworkInterface[] = [];
  const rescan = async (): Promise<void> => {
    interfaces = readInterfaces(options.isWanted);
    await datagrams.use(interfaces);
  };
  await rescan();
  const sockets = opened.move();
  let scanning = Promise.resolve();
  const queueScan = (): void => {
    scanning = scanning
      .then(rescan)
      .catch((error: unknown) => complaints.report("listing the network interfaces", error));
  };
  const timer = setInterval(queueScan, interfacesChanged ? RESYNC_MS : RESCAN_MS);
  const subscription = interfacesChanged?.(queueScan);
  // An interface may have changed during the first scan.
  if (subscription) queueScan();
  return {
    send: (to, bytes, { byStream = bytes.length > LARGEST_DATAGRAM_BYTES } = {}) => {
      const endpoint = parseAddress(to);
      if (!endpoint) return;
      if (byStream) streams.send(endpoint, bytes);
      else datagrams.send(endpoint, bytes);
    },
    multicast: (bytes) => datagrams.multicast(bytes),
    interfaces: () => interfaces,
    [Symbol.asyncDispose]: async () => {
      clearInterval(timer);
      subscription?.[Symbol.dispose]();
      await scanning;
      await sockets.disposeAsync();
    },
  };
}
