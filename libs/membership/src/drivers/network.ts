import type { Logger } from "@cluster-os/std";
import type { Address } from "../table/member.ts";
import { Complaints } from "./complaints.ts";
import { Datagrams } from "./datagrams.ts";
import { parseAddress } from "./endpoint.ts";
import { readInterfaces, type NetworkInterface } from "./interfaces.ts";
import { Streams, type Callers } from "./streams.ts";

export interface NetworkOptions {
  readonly port: number;
  readonly logger: Logger;
  /** Everything that comes to the port. `from` is where an answer goes; `byStream` is true of what came over TCP. */
  readonly onDatagram: (from: Address, bytes: Uint8Array, byStream?: true) => void;
  /** Judges who opens a connection. Datagrams are given to `onDatagram` whoever sent them. */
  readonly callers: Callers;
  /** Whether an interface of this name takes part. */
  readonly isWanted: (name: string) => boolean;
  /** Subscribes to changes of interfaces and addresses. Without it, they are polled every two seconds. */
  readonly interfacesChanged?: (fire: () => void) => Disposable;
}

export interface Network extends AsyncDisposable {
  /** Sends, or loses the message as networks do: errors are logged once per kind and never thrown. What is large goes by a stream. */
  send(to: Address, bytes: Uint8Array, options?: { readonly byStream?: true | undefined }): void;
  /** To whoever listens on the links of this machine; the sender's own copy comes back too. */
  multicast(bytes: Uint8Array): void;
  interfaces(): readonly NetworkInterface[];
}

/** What is larger goes over TCP: it fits every path without fragments, WireGuard's and PPPoE's included. */
const LARGEST_DATAGRAM_BYTES = 1_200;
/** A cable that is plugged in is noticed within this time. */
const RESCAN_MS = 2_000;
/** With change events, a periodic scan only retries what failed. */
const RESYNC_MS = 50_000;

/** Opens the gossip port, UDP and TCP, on every sensible interface, and follows the interfaces as they come and go. */
export async function openNetwork(options: NetworkOptions): Promise<Network> {
  const { port, callers, onDatagram, interfacesChanged } = options;
  const complaints = new Complaints(options.logger);
  // What is open already is closed again if the rest cannot be opened.
  await using opened = new AsyncDisposableStack();
  const datagrams = opened.use(await Datagrams.open({ port, complaints, onDatagram }));
  const onMessage = (from: Address, bytes: Uint8Array): void => onDatagram(from, bytes, true);
  const streams = opened.use(await Streams.open({ port, complaints, callers, onMessage }));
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
      .catch((error: unknown) => complaints.hear("listing the network interfaces", error));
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
