import { createSocket } from "node:dgram";

/** The discard service (RFC 863). */
const DISCARD_PORT = 9;

/**
 * Sends an empty datagram to each address. The mesh turns it into an encrypted packet, from whose source the peer learns this
 * node's current endpoint. Send errors are ignored, because keepalives update the endpoint later.
 */
export async function nudge(addresses: readonly string[]): Promise<void> {
  const socket = createSocket("udp4");
  socket.on("error", () => {});
  try {
    await Promise.all(
      addresses.map(
        (address) => new Promise<void>((resolve) => socket.send("", DISCARD_PORT, address, () => resolve())),
      ),
    );
  } finally {
    socket.close();
  }
}
