/**
 * pxe-client.ts REQUESTS: sends each request of a JSON list, and prints the replies by name. It waits for those that are
 * expected, and dnsmasq works in order, so put the others first.
 */
import { createSocket } from "node:dgram";
import { once } from "node:events";

export interface PxeRequest {
  readonly name: string;
  /** DHCP option 93. Without it, this is an ordinary DHCP client. */
  readonly architecture?: number;
  readonly isIpxe?: boolean;
  /** Sends a request from this address to port 4011 of `server`, instead of a broadcast. */
  readonly address?: string;
  readonly server?: string;
  /** The entry of the boot menu that a BIOS selects. */
  readonly item?: number;
  readonly isExpected: boolean;
}

export interface PxeReply {
  readonly offeredAddress: string;
  readonly nextServer: string;
  readonly file: string;
  /** The first entry of the boot menu. */
  readonly item: number | undefined;
}

const option = (code: number, value: Uint8Array | readonly number[]): number[] => [
  code,
  value.length,
  ...value,
];

function encode({ architecture, isIpxe, address, item }: PxeRequest, id: number): Buffer {
  const header = Buffer.alloc(240);
  header.set([1, 1, 6, 0, 0, 0, 0, id]);
  header.set((address ?? "0.0.0.0").split(".").map(Number), 12);
  header.set([2, 0, 0, 0, 1, architecture ?? 255], 28);
  header.set([99, 130, 83, 99], 236);
  const options = [
    option(53, [address === undefined ? 1 : 3]),
    architecture === undefined
      ? []
      : [...option(60, Buffer.from("PXEClient")), ...option(93, [0, architecture])],
    isIpxe ? option(77, Buffer.from("iPXE")) : [],
    item === undefined ? [] : option(43, [...option(71, [item >> 8, item & 255, 0, 0]), 255]),
  ];
  return Buffer.concat([header, Buffer.from([...options.flat(), 255]), Buffer.alloc(64)]);
}

function find(options: Buffer, code: number): Buffer | undefined {
  for (let at = 0; at + 1 < options.length && options[at] !== 255; at += 2 + options.readUInt8(at + 1))
    if (options[at] === code) return options.subarray(at + 2, at + 2 + options.readUInt8(at + 1));
  return undefined;
}

function decode(packet: Buffer): PxeReply {
  return {
    offeredAddress: packet.subarray(16, 20).join("."),
    nextServer: packet.subarray(20, 24).join("."),
    file: packet.toString("latin1", 108, 236).replaceAll("\0", ""),
    item: find(find(packet.subarray(240), 43) ?? Buffer.of(), 9)?.readUInt16BE(),
  };
}

const requests = JSON.parse(process.argv[2] ?? "") as PxeRequest[];
const replies: Record<string, PxeReply> = {};
const socket = createSocket("udp4");
await once(socket.bind(68), "listening");
socket.setBroadcast(true);
socket.on("message", (packet) => {
  if (packet[0] === 2) replies[requests[packet.readUInt8(7)]?.name ?? ""] = decode(packet);
});
for (const [id, request] of requests.entries()) {
  socket.send(
    encode(request, id),
    request.server === undefined ? 67 : 4011,
    request.server ?? "255.255.255.255",
  );
  if (request.isExpected) while (!(request.name in replies)) await once(socket, "message");
}
console.log(JSON.stringify(replies));
socket.close();
