/** Netlink protocols (linux/netlink.h). */
export const NETLINK = { ROUTE: 0, GENERIC: 16 } as const;

/** A socket that communicates only with the kernel. Errors have a positive `errno`. */
export interface NetlinkSocket {
  /**
   * Sends one datagram. When the promise settles, the kernel has processed the request and queued its
   * responses.
   */
  send(datagram: Uint8Array): Promise<void>;
  /** Receives the next datagram. The caller owns the buffer. */
  receive(timeoutMs: number): Promise<Uint8Array>;
  /** Pending calls fail or time out. */
  close(): void;
}

export type OpenNetlink = (protocol: number) => NetlinkSocket;
