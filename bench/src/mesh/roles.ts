import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { agreementKeyFromPrivate } from "@cluster-os/identity";
import type { DeviceChange } from "@cluster-os/mesh";
import { UserspaceWireGuard } from "@cluster-os/mesh/drivers";
import { KernelWireGuard } from "@cluster-os/node-wireguard";
import { fromBase64 } from "@cluster-os/std";

/** The argument that makes this program run as a helper in one end's namespace. */
export const ROLE = "role";

/** The buffer for each write, about the size of a few offloaded TCP segments. */
const CHUNK = Buffer.alloc(256 * 1024);

/** The configuration of one end's WireGuard device. Keys are in base64. */
export interface TunnelConfig {
  readonly device: string;
  readonly privateKey: string;
  readonly listenPort: number;
  readonly peer: {
    readonly publicKey: string;
    readonly endpoint: string;
    readonly allowedIps: readonly string[];
  };
}

export async function runRole([role, ...args]: readonly string[]): Promise<void> {
  if (role === "receive") await receive(args[0] ?? "", Number(args[1]), Number(args[2]));
  else if (role === "send") await send(args[0] ?? "", Number(args[1]));
  else if (role === "configure") await configure(args[0] ?? "", await text(process.stdin));
  else throw new TypeError(`there is no role ${role}`);
}

/** Prints a line once it listens, reads from one connection for `seconds`, and prints the amount received. */
async function receive(address: string, port: number, seconds: number): Promise<void> {
  const server = createServer().listen(port, address);
  await once(server, "listening");
  console.log("waits");
  const [socket] = (await once(server, "connection")) as [Socket];
  await once(socket, "readable");
  const startedAt = performance.now();
  let bytes = 0;
  let ms = 0;
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    ms = performance.now() - startedAt;
    // Stop without draining: on a slow tunnel, emptying the buffers would take longer than the measurement.
    if (ms > seconds * 1000) break;
  }
  console.log(JSON.stringify({ bytes, ms }));
  server.close();
}

/** Sends until the receiver closes the connection. */
async function send(address: string, port: number): Promise<void> {
  const socket = connect(port, address);
  await once(socket, "connect");
  const nextEvent = (event: string) => new Promise((resolve) => socket.once(event, resolve));
  const closed = nextEvent("close");
  // The receiver ends the transfer with a reset.
  socket.on("error", () => undefined);
  while (!socket.closed) if (!socket.write(CHUNK)) await Promise.race([nextEvent("drain"), closed]);
}

async function configure(implementation: string, input: string): Promise<void> {
  const { device, privateKey, listenPort, peer } = JSON.parse(input) as TunnelConfig;
  const publicKeyOf = (key: Uint8Array): Uint8Array => agreementKeyFromPrivate(key).publicKey;
  const driver =
    implementation === "kernel" ? new KernelWireGuard() : new UserspaceWireGuard({ publicKeyOf });
  const change: DeviceChange = {
    privateKey: fromBase64(privateKey),
    listenPort,
    peers: [{ kind: "set-peer", ...peer, publicKey: fromBase64(peer.publicKey) }],
  };
  await driver.configure(device, change);
}
