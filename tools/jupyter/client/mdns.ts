import { createSocket } from "node:dgram";
import { setTimeout } from "node:timers/promises";

export interface MdnsRequest {
  readonly name: string;
}

/** Sends a multicast query for the IPv4 address of `name`, and returns the hosts that respond with their own address. */
export async function askMdns({ name }: MdnsRequest): Promise<readonly string[]> {
  const labels = name.split(".").map((label) => Buffer.from([label.length, ...Buffer.from(label)]));
  const header = Buffer.from([0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
  const query = Buffer.concat([header, ...labels, Buffer.from([0, 0, 1, 0, 1])]);
  const found = new Set<string>();
  // A query from another port than 5353 gets a unicast response (RFC 6762, section 6.7).
  const socket = createSocket("udp4").on("message", (response, { address }) => {
    if (response.includes(Buffer.from([0, 4, ...address.split(".").map(Number)]))) found.add(address);
  });
  socket.send(query, 5353, "224.0.0.251");
  await setTimeout(2000);
  socket.close();
  return [...found];
}
